/**
 * This file lets a node that is measured say how much memory it keeps, without its garbage.
 */

/** `NODE_OPTIONS` with which a process answers `keptBytes` at `port`. */
export function tellingKeptBytes(port: number): string {
  const source = `import { createServer } from "node:http";
    createServer((_, response) => {
      gc();
      gc();
      const { heapUsed, arrayBuffers } = process.memoryUsage();
      response.end(String(heapUsed + arrayBuffers));
    }).listen(${port}, "127.0.0.1").unref();`;
  return `--expose-gc --import=data:text/javascript,${encodeURIComponent(source)}`;
}

/** Bytes of the heap and of buffers that the process at `port` can still reach. */
export async function keptBytes(port: number): Promise<number> {
  return Number(await (await fetch(`http://127.0.0.1:${port}`)).text());
}
