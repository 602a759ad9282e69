import { expect, test } from "vitest";
import { loadSettings } from "../../../../src/node/settings/settings.ts";

const load = (env: Record<string, string>) =>
  loadSettings({ flags: {}, env, configFile: undefined, readText: () => "" });

test.each(["KEYHOLD", "KEYHOLD_CLIENT", "KEYHOLD_API", "KEYHOLD_PEER"])(
  "the variables of the Service %s change no setting",
  (name) => {
    const env = {
      [`${name}_SERVICE_HOST`]: "10.96.0.7",
      [`${name}_SERVICE_PORT`]: "443",
      [`${name}_SERVICE_PORT_HTTPS`]: "443",
      [`${name}_PORT`]: "tcp://10.96.0.7:443",
      [`${name}_PORT_443_TCP`]: "tcp://10.96.0.7:443",
      [`${name}_PORT_443_TCP_ADDR`]: "10.96.0.7",
      [`${name}_PORT_443_TCP_PORT`]: "443",
      [`${name}_PORT_443_TCP_PROTO`]: "tcp",
    };
    expect(load(env)).toEqual(load({}));
  },
);

test("a misspelled port setting is still rejected", () => {
  expect(load({ KEYHOLD_APU_PORT: "7001" })).toMatchObject({
    ok: false,
    error: { option: "KEYHOLD_APU_PORT" },
  });
});
