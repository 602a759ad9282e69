/** Tries every operation of the spec in the viewer at `/docs`, each on a node of its own. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { document } from "../../../../openapi/generated/document.ts";
import { err } from "../../../../src/core/base/result.ts";
import { readPages } from "../../../../src/server/read-pages.ts";
import { at, call, needs, upTo } from "../../../docs/sample-needs.ts";
import { type StartOptions, startApi, type TestApi } from "../../../kit/api/harness.ts";
import { projectRoot } from "../../../kit/project-root.ts";
import { hasBrowser, openPage, startBrowser, type Watched } from "./browser.ts";

type Operation = {
  readonly operationId: string;
  readonly "x-codeSamples"?: readonly { readonly source: string }[];
  readonly requestBody?: { readonly content: Record<string, { readonly examples?: object }> };
};

/** An operation with several named bodies has a case for each. */
const cases = Object.values(document["paths"] as Record<string, Record<string, Operation>>)
  .flatMap(({ parameters: _, ...operations }) => Object.values(operations))
  .flatMap(({ operationId: id, "x-codeSamples": samples, requestBody }) => {
    const names = Object.keys(requestBody?.content["application/json"]?.examples ?? { "": {} });
    const source = samples?.[0]?.source ?? "";
    return names.map((body) => ({ name: `${id} ${body}`.trim(), id, body, source }));
  });

/** These need other members or an identity provider. */
const refusals: Readonly<Record<string, string>> = {
  updateMember: "404 not_member",
  removeMember: "404 not_member",
  promoteMember: "404 not_member",
  replaceMember: "404 not_member",
  transferLeadership: "409 no_transfer_target",
  getSignOn: "404 not_found",
  getSignOnTokens: "404 not_found",
  revokeSignOnToken: "404 not_found",
};

const ttlMs = 60_000;
const putRole = (api: TestApi) =>
  call(api, "PUT", "/v1/identity/roles/billing-config", { grants: [] });

/** What an example needs on a node of its own, if `needs` has it otherwise for the curl sample. */
const ownNeeds: Readonly<Record<string, readonly ((api: TestApi) => Promise<void>)[]>> = {
  "acquireLock existingLease": [at(44, "POST", "/v1/leases", { ttlMs })],
  retryJob: [
    at(44, "POST", "/v1/jobs/invoices/start", { tick: 1795230000000, ttlMs }),
    (api) => call(api, "POST", "/v1/jobs/invoices/finish", { fence: 44, outcome: "failed" }),
  ],
  runBatch: [
    at(1, "PUT", "/v1/config/payments/db/host", {}),
    at(41, "PUT", "/v1/config/payments/db/pool", {}),
    (api) => call(api, "POST", "/v1/txn", { writes: [{ key: "other", value: 42 }] }),
    (api) => call(api, "POST", "/v1/txn", { writes: [{ key: "other", value: 43 }] }),
    at(44, "POST", "/v1/leases", { ttlMs }),
  ],
  addConfig: [(api) => call(api, "POST", "/v1/add/payments/number", { by: 5 })],
  runTransaction: [
    at(41, "PUT", "/v1/config/orders/42/state", {}),
    at(44, "POST", "/v1/locks/orders/42/acquire", { ttlMs }),
  ],
  deleteRole: [putRole],
  putPrincipal: [putRole],
  deletePrincipal: [(api) => call(api, "PUT", "/v1/identity/principals/billing", { roles: [] })],
};

describe.skipIf(!hasBrowser)("in the viewer", () => {
  let browser: Browser;
  let watched: Watched;
  let node: TestApi;

  // Loading the page takes longer than starting a node, so one page reaches them all through this.
  const sockets = new Set<Socket>();
  const relay = createServer((socket) => {
    const upstream = connect(Number(new URL(node.url).port), "127.0.0.1");
    sockets.add(socket);
    socket.pipe(upstream).pipe(socket);
    socket.on("error", () => undefined).on("close", () => upstream.destroy());
    upstream.on("error", () => socket.destroy());
  });
  const stopNode = async () => {
    for (const socket of sockets) socket.destroy();
    sockets.clear();
    await node.stop();
  };
  const relayHost = () => `127.0.0.1:${(relay.address() as AddressInfo).port}`;
  const startNode = async (options: StartOptions = {}) => {
    // Examples name other hosts, which the node must not contact. It has no Raft network either.
    const callNode = async () => err({ wasSent: false });
    node = await startApi({ ...options, hostNames: [relayHost()], callNode });
  };

  beforeAll(async () => {
    await once(relay.listen(0, "127.0.0.1"), "listening");
    await startNode({ pages: readPages(join(projectRoot(), "dist/ui")) });
    browser = await startBrowser();
    watched = await openPage(browser, `http://${relayHost()}/docs`);
    await watched.page.locator("#link-get-config").waitFor({ state: "attached" });
  });
  afterAll(async () => {
    await browser?.close();
    await stopNode();
    relay.close();
  });

  test.each(cases)("the example of $name runs", async ({ name, id, body, source }) => {
    await stopNode();
    await startNode();
    const steps =
      ownNeeds[name] ?? needs.filter(([text]) => text.test(source)).map(([, step]) => step);
    if (steps.length === 0) await upTo(node, 5);
    for (const prepare of steps) await prepare(node);

    const { page, problems } = watched;
    const anchor = id.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
    await page.locator(`#link-${anchor}`).dispatchEvent("click");
    await page.locator(`#${anchor} api-request .try-bar`).waitFor();
    if (body !== "") {
      await page.getByLabel("request body examples").selectOption(body);
      // The case before this one may have filled the same form.
      await page.getByLabel("(path)").clear();
    }
    const expected = refusals[name] ?? "success";

    // As the page starts, it either sends a complete request or points at what is missing.
    const fill = page.locator("[part~=btn-fill-example]");
    const blank = await tryIt(page);
    if (blank !== "incomplete") expect(blank).toBe(expected);
    if (blank === "incomplete" || (await fill.count()) > 0) {
      await fill.dispatchEvent("click");
      expect(await tryIt(page)).toBe(expected);
    }
    expect(problems).toEqual([]);
  });
});

/** Presses "Try", and returns the outcome once the page has it. */
function tryIt(page: Page): Promise<string> {
  return page.locator("api-request").evaluate(
    (form) =>
      new Promise<string>((resolve) => {
        form.addEventListener(
          "after-try",
          async ({ detail: { response, err } }) => {
            if (err) return resolve(String(err));
            const text = await response.clone().text();
            // A batch succeeds whatever becomes of its operations.
            const hasFailure = response.url.endsWith("/v1/batch") && /"status":[45]/.test(text);
            if (response.ok) return resolve(hasFailure ? text : "success");
            resolve(`${response.status} ${response.status === 400 ? text : JSON.parse(text).code}`);
          },
          { once: true },
        );
        form.shadowRoot.querySelector("[part~=btn-try]").click();
        if (form.shadowRoot.querySelector(":invalid:focus")) resolve("incomplete");
      }),
  );
}
