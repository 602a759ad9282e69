import { MalformedBytes } from "../../../src/core/bytes/cursor.ts";
import { decodeMessage } from "../../../src/core/codec/message-codec.ts";
import { type Message, toNodeId } from "../../../src/core/raft/types.ts";
import { encodeMessage, frameHeaderBytes } from "../../../src/node/transport/frame.ts";
import type { Report } from "../checks/finding.ts";
import { type RandomStream, randomStreams } from "../world/random.ts";
import type { SimNode } from "../world/sim-node.ts";

/** The number of real messages that are kept for replay. */
const recordedMax = 64;

/**
 * Messages that only members may send. A node accepts unknown leaders and candidates, because the
 * transport authenticates them.
 */
const membersOnly: ReadonlySet<Message["kind"]> = new Set<Message["kind"]>([
  "preVoteResponse",
  "voteResponse",
  "appendEntriesAccepted",
  "appendEntriesRejected",
  "heartbeatResponse",
  "readIndexRequest",
  "readIndexResponse",
  "proposeRequest",
  "proposeRefused",
  "timeoutNow",
]);

/**
 * Sends frames from unknown node ids to the peer port: replays of real messages, some with mutated
 * bytes, through the production codec. They must not change any node's state or crash it.
 */
export class NonMembers {
  readonly counts = { strangeFrames: 0, strangeFramesHeard: 0 };
  readonly #report: Report;
  readonly #recorded: Message[] = [];
  #next = 0;

  constructor(report: Report) {
    this.#report = report;
  }

  /** Records a real message for replay. */
  record(message: Message): void {
    this.#recorded[this.#next] = message;
    this.#next = (this.#next + 1) % recordedMax;
  }

  /** Sends `times` frames, each to a random one of `nodes`. */
  send(nodes: readonly SimNode[], fault: { readonly times: number; readonly salt: number }): void {
    const random = randomStreams(fault.salt).directories;
    if (this.#recorded.length === 0 || nodes.length === 0) return;
    for (let left = fault.times; left > 0; left--) {
      const node = random.pick(nodes);
      const message = this.#draw(random);
      if (message !== null) this.#deliver(node, message, random);
    }
  }

  #deliver(node: SimNode, message: Message, random: RandomStream): void {
    // The transport prevents a sender from using another node's id.
    const from = toNodeId(random.pick(["x1", "x2"]));
    const to = random.chance(0.9) ? node.id : message.to;
    if (!membersOnly.has(message.kind) && to === node.id) return;
    this.counts.strangeFramesHeard++;
    // With the receiver's term or the next, the message would take effect if it came from a member.
    const term = random.chance(0.7) && node.alive ? node.term + random.integer(0, 1) : message.term;
    node.receive({ ...message, from, to, term } as Message, null);
  }

  /**
   * Returns a real message, possibly with mutated bytes, or null if the codec rejects the mutation.
   */
  #draw(random: RandomStream): Message | null {
    this.counts.strangeFrames++;
    const message = random.pick(this.#recorded);
    if (random.chance(0.3)) return message;
    const bytes = Buffer.from(encodeMessage(message).subarray(frameHeaderBytes));
    for (let left = random.integer(1, 4); left > 0; left--) {
      const at = random.integer(0, bytes.length - 1);
      bytes[at] = random.chance(0.5)
        ? random.integer(0, 255)
        : (bytes[at] ?? 0) ^ (1 << random.integer(0, 7));
    }
    try {
      return decodeMessage(
        random.chance(0.1) ? bytes.subarray(0, random.integer(0, bytes.length)) : bytes,
      );
    } catch (error) {
      if (!(error instanceof MalformedBytes))
        this.#report(
          "the codec keeps messages",
          `the codec broke at a changed ${message.kind}: ${error instanceof Error ? error.stack : String(error)}`,
        );
      return null;
    }
  }
}
