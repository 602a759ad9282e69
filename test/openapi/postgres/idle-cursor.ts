import { EventEmitter } from "node:events";

/** Occupies a connection as an open cursor does. `libraries.long.test.ts` has the real ones. */
export class IdleCursor extends EventEmitter {
  readonly #parsed = new Promise((resolve) => this.once("parsed", resolve));

  /** Without a Sync message, the server never becomes ready for the next statement. */
  submit(connection): void {
    connection.once("parseComplete", () => this.emit("parsed"));
    connection.parse({ text: "SELECT" });
    connection.flush();
  }

  read(): Promise<unknown> {
    return this.#parsed;
  }

  handleError(error: Error): void {
    this.emit("error", error);
  }
}
