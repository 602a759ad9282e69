/**
 * This file stands between a node and the peers that call it, so that a snapshot stays in its middle for as long as a test needs it there.
 */
import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { Transform } from "node:stream";
import { freePorts } from "./ports.ts";

/** Listens where the peers look for a node, and passes on to where the node listens when it is started with `environment`. */
export class PeerGate implements AsyncDisposable {
  readonly environment: Readonly<Record<string, string>>;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  readonly #held: (() => void)[] = [];
  #bytesMax = Number.POSITIVE_INFINITY;

  private constructor(nodePort: number) {
    this.environment = { KEYHOLD_PEER_PORT: String(nodePort) };
    this.#server = createServer({ noDelay: true }, (peer) => this.#pass(peer, nodePort));
  }

  /** Takes the port of `peerUrl`, whose node must not run. */
  static async open(peerUrl: string): Promise<PeerGate> {
    const [nodePort = 0] = await freePorts(1);
    const gate = new PeerGate(nodePort);
    await once(gate.#server.listen(Number(new URL(peerUrl).port), "127.0.0.1"), "listening");
    return gate;
  }

  /** No connection brings the node more than `bytes`. Chunks have a connection of their own, so messages go on. */
  holdAfter(bytes: number): void {
    this.#bytesMax = bytes;
  }

  /** Lets through what was held, and all that follows. */
  release(): void {
    this.#bytesMax = Number.POSITIVE_INFINITY;
    for (const goOn of this.#held.splice(0)) goOn();
  }

  /** Settles when the port is free for its node again. */
  async [Symbol.asyncDispose](): Promise<void> {
    const closed = once(this.#server.close(), "close");
    for (const socket of this.#sockets) socket.destroy();
    await closed;
  }

  #pass(peer: Socket, nodePort: number): void {
    const node = connect({ port: nodePort, host: "127.0.0.1", noDelay: true });
    for (const socket of [peer, node]) {
      this.#sockets.add(socket);
      socket.on("error", () => undefined).on("close", () => [peer, node].map((one) => one.destroy()));
    }
    let bytes = 0;
    const counting = new Transform({
      transform: (part: Buffer, _, done) => {
        bytes += part.byteLength;
        if (bytes <= this.#bytesMax) done(null, part);
        else this.#held.push(() => done(null, part));
      },
    });
    peer.pipe(counting).pipe(node).pipe(peer);
  }
}
