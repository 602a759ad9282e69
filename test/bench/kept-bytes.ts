/** Makes a node under test report its retained memory, excluding garbage. */

/** The `NODE_OPTIONS` that make a process serve `keptBytes` on `port`. */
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

/** The reachable heap and buffer bytes of the process at `port`. */
export async function keptBytes(port: number): Promise<number> {
  return Number(await (await fetch(`http://127.0.0.1:${port}`)).text());
}
