/** The shell blocks that pass a revision, a fence or a position from one response to a later request. */
import { once } from "node:events";
import { createServer, request } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import { startApi } from "../kit/api/harness.ts";
import { allPages, blocksOf } from "./pages.ts";
import { Shell } from "./shell.ts";

const shellBlocksOf = (page: string) =>
  blocksOf(page).filter(({ kind, language }) => `${kind} ${language}` === "run sh");
const carrying = allPages().flatMap((page) =>
  shellBlocksOf(page)
    .filter(({ text }) => /\$\((curl|keyhold) /.test(text))
    .map((block) => ({ ...block, page })),
);

/** Sends header names in lower case, as HAProxy does, and can fail one request. */
async function startProxy(target: string) {
  const proxy = { url: "", failure: undefined, served: [] };
  const server = createServer((incoming, response) => {
    const { method, url, headers } = incoming;
    const { failure } = proxy;
    proxy.failure = undefined;
    if (failure !== undefined) return void response.writeHead(403).end(failure);
    const sent = request(target + url, { method, headers }, (received) => {
      proxy.served.push({ method, url, headers, status: received.statusCode });
      received.pipe(response.writeHead(received.statusCode, received.headers));
    });
    incoming.pipe(sent.on("error", () => response.destroy()));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close().closeAllConnections());
  proxy.url = `http://127.0.0.1:${server.address().port}`;
  return proxy;
}

/** Runs the page up to the block, and then all of the block, as if it had been pasted. */
async function paste({ page, place, text }, failure?: string) {
  const api = await startApi();
  onTestFinished(() => api.stop());
  const proxy = await startProxy(api.url);
  const shell = new Shell(proxy.url);
  const withPort = (commands) => commands.replaceAll(/\b700[1-3]\b/g, new URL(proxy.url).port);
  for (const earlier of shellBlocksOf(page)) {
    if (earlier.place === place) break;
    await shell.run(earlier.place, withPort(earlier.text));
  }
  Object.assign(proxy, { failure, served: [] });
  const result = await shell.run(place, `trap - ERR\n${withPort(text)}`);
  const writes = proxy.served.filter(
    ({ method, status }) => !/GET|HEAD/.test(method) && status < 300,
  );
  return { ...result, writes };
}

test("the manual has such blocks", () => {
  expect(carrying.map(({ page }) => page)).toContain("docs/guides/rest.md");
});

test.each(carrying)("$place sends each of its headers behind a proxy", async (block) => {
  const { code, errors, writes } = await paste(block);
  expect(code, errors).toBe(0);
  const named = block.text.match(/(?<=")[a-z-]+(?=: [^\n]*\$)/g) ?? [];
  expect(writes).not.toEqual([]);
  expect(writes.flatMap(({ headers }) => Object.keys(headers))).toEqual(
    expect.arrayContaining(named),
  );
});

test.each(
  carrying.flatMap((block) => [
    { ...block, what: "an error page", failure: "<p>Forbidden</p>" },
    { ...block, what: "an error in JSON", failure: '{"code":"permission_denied","detail":"No."}' },
  ]),
)("$place writes nothing after $what", async (block) => {
  const { code, writes } = await paste(block, block.failure);
  expect(writes.map(({ method, url }) => `${method} ${url}`)).toEqual([]);
  expect(code).not.toBe(0);
});
