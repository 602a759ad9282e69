import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import { join } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { createClient } from "../../../openapi/client/index.ts";
import { openClient } from "../../../src/tools/cli/cluster/connection.ts";
import { temporaryDirectory } from "../../kit/temporary-directory.ts";
import { certificateOf, foreign, lab } from "../../src/node/security/tls/lab.ts";

const [node, old, renewed] = await Promise.all(["n1", "old", "new"].map((id) => certificateOf(id)));

/** Responds with the name in the client's certificate, and records those of the watches. */
async function serve(connection = "close") {
  const watches = {};
  const nameIn = ({ socket }) => socket.getPeerCertificate().subject.CN;
  const server = createServer({ ...node, ca: lab.cert, requestCert: true }, (request, response) => {
    if (request.url === "/v1/watch") watches.stream = nameIn(request);
    response.writeHead(200, { connection, "content-type": "application/json" });
    response.end(JSON.stringify({ key: "k", value: nameIn(request) }));
  });
  server.on("upgrade", (request, socket) => {
    watches.socket = nameIn(request);
    socket.on("error", () => {}).end("HTTP/1.1 400 Bad Request\r\n\r\n");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return { url: `https://127.0.0.1:${server.address().port}`, watches };
}

describe.each([
  ["the SDK", (_, options) => createClient(options)],
  ["the CLI", (connection, options) => openClient(connection, options).value],
])("%s", (_, open) => {
  async function start() {
    const [{ url, watches }, directory, warnings] = [await serve(), temporaryDirectory(), []];
    const write = (files) => {
      for (const [name, text] of Object.entries(files)) {
        if (text === null) rmSync(join(directory, name));
        else writeFileSync(join(directory, name), text);
      }
    };
    write({ ca: lab.cert, cert: old.cert, key: old.key });
    vi.stubEnv("KEYHOLD_ENDPOINTS", url);
    for (const name of ["ca", "cert", "key"])
      vi.stubEnv(`KEYHOLD_${name.toUpperCase()}_FILE`, join(directory, name));
    const client = open(
      { endpoints: [url], ca: join(directory, "ca") },
      {
        callsOver: "rest",
        retry: { attemptsMax: 1 },
        environment: { warn: (text) => warnings.push(text) },
      },
    );
    vi.unstubAllEnvs();
    onTestFinished(() => client.close());
    const name = async () => {
      const got = await client.config.get("k");
      return got.ok ? got.value.value : got.error.code;
    };
    expect(await name()).toBe("old");
    return { client, write, name, watches, warnings };
  }

  test("presents a renewed certificate on new sockets, event streams and requests", async () => {
    const { client, write, name, watches } = await start();
    write({ cert: renewed.cert, key: renewed.key });
    client.config.live("a/");
    await expect.poll(() => watches).toEqual({ socket: "new", stream: "new" });
    expect(await name()).toBe("new");
  });

  test("trusts only the CAs that the file has now", async () => {
    const { write, name } = await start();
    write({ ca: foreign.cert });
    expect(await name()).toBe("unreachable");
    write({ ca: `${foreign.cert}\n${lab.cert}` });
    expect(await name()).toBe("old");
  });

  test.each([
    ["the key is new and the certificate is not", { key: renewed.key }],
    ["the CA file is empty", { ca: "" }],
    ["the CA file is half written", { ca: `${foreign.cert}\n${lab.cert.slice(0, 99)}` }],
    ["a file is missing", { cert: null }],
  ])("keeps the old files and warns once while %s", async (_, files) => {
    const { write, name, warnings } = await start();
    write(files);
    expect([await name(), await name()]).toEqual(["old", "old"]);
    write({ ca: lab.cert, cert: renewed.cert, key: renewed.key });
    expect(await name()).toBe("new");
    expect(warnings).toEqual([expect.stringContaining("keeps the old ones")]);
  });
});

test("a request on an open connection reads no certificate", async () => {
  const { url } = await serve("keep-alive");
  const cert = vi.fn(() => old.cert);
  const client = createClient({
    endpoints: [url],
    callsOver: "rest",
    ca: lab.cert,
    cert,
    key: old.key,
  });
  await client.config.get("k");
  cert.mockClear();
  expect((await client.config.get("k")).ok).toBe(true);
  expect(cert).not.toHaveBeenCalled();
});

test("a device or a pipe is read only once", async () => {
  const { url } = await serve();
  const variables = { KEYHOLD_ENDPOINTS: url, KEYHOLD_CA_FILE: "/dev/null" };
  const environment = { variable: (name) => variables[name], readFile: vi.fn(() => lab.cert) };
  const client = createClient({ callsOver: "rest", cert: old.cert, key: old.key, environment });
  expect((await client.config.get("k")).ok).toBe(true);
  expect(environment.readFile).toHaveBeenCalledOnce();
});

test("a function that returns a promise is rejected, and one that returns a path is reported", () => {
  const options = { endpoints: ["https://127.0.0.1:1"], environment: { warn: vi.fn() } };
  expect(() => createClient({ ...options, ca: async () => lab.cert })).toThrow("synchronous");
  createClient({ ...options, ca: () => "ca.crt" });
  expect(options.environment.warn.mock.calls).toEqual([[expect.stringContaining("PEM")]]);
});
