import { decodeMessage } from "../../../src/core/codec/message-codec.ts";
import type { Message } from "../../../src/core/raft/types.ts";
import { encodeMessage, frameHeaderBytes } from "../../../src/node/transport/frame.ts";
import type { Report } from "../checks/finding.ts";
import { hashValue } from "./state-hash.ts";

/** Encodes and decodes a message with the production codec, and reports any difference. */
export function recode(message: Message, report: Report): Message {
  const decoded = decodeMessage(encodeMessage(message).subarray(frameHeaderBytes));
  if (hashValue(1, decoded) !== hashValue(1, message))
    report(
      "the codec keeps messages",
      `the codec changed ${JSON.stringify(message)} to ${JSON.stringify(decoded)}`,
    );
  return decoded;
}
