import { expect, test } from "vitest";
import { tlsLeakOf } from "../../../src/settings/tls-leak.ts";

const plain = { peerHost: "0.0.0.0", apiHost: "0.0.0.0", peerCertFile: "", apiClientCaFile: "" };
const peers = { ...plain, peerCertFile: "node.crt" };
const clients = { ...plain, apiClientCaFile: "ca.crt" };

test.each([
  ["20.20.2", 78],
  ["22.22.3", 78],
  ["24.3.0", 78],
  ["24.21.1", 78],
  ["24.22.0", undefined],
  ["25.8.2", 78],
  ["26.8.2", 78],
  ["26.10.0", undefined],
  ["27.0.0", undefined],
])("peer certificates on Node.js %s give the exit code %s", (version, exitCode) => {
  expect(tlsLeakOf(peers, version)?.exitCode).toBe(exitCode);
});

test("only a port beyond loopback that asks for certificates counts", () => {
  const onLoopback = [
    { ...peers, peerHost: "127.0.0.1" },
    { ...clients, apiHost: "::1" },
  ];
  const options = [peers, clients, plain, ...onLoopback].map(
    (settings) => tlsLeakOf(settings, "22.22.3")?.option,
  );
  expect(options).toEqual(["peerCertFile", "apiClientCaFile", undefined, undefined, undefined]);
});
