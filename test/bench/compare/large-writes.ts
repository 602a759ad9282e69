import { connect } from "node:http2";
import { type PlainClient, plainClient } from "./plain-client.ts";
import { encode } from "./protobuf.ts";
import type { SystemName } from "./systems.ts";

/** A client of one node that can put values of any size. */
export function largeWriter(system: SystemName, url: string): Pick<PlainClient, "put" | "close"> {
  return system === "etcd" ? etcdWriter(url) : plainClient(system, url);
}

/** `GrpcClient` cannot send a message that exceeds HTTP/2's flow-control window. */
function etcdWriter(url: string): Pick<PlainClient, "put" | "close"> {
  const session = connect(url);
  const headers = {
    ":method": "POST",
    ":path": "/etcdserverpb.KV/Put",
    "content-type": "application/grpc",
    te: "trailers",
  };
  return {
    put: async (key, value) => {
      const message = encode([1, key], [2, value]);
      const prefix = Buffer.alloc(5);
      prefix.writeUInt32BE(message.length, 1);
      const response = await session
        .request(headers)
        .end(Buffer.concat([prefix, message]))
        .toArray();
      if (response.length === 0) throw new Error("the put was rejected");
    },
    close: () => session.destroy(),
  };
}
