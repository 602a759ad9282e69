import { expect, test } from "vitest";
import { referencePage } from "../../api/ui/reference.ts";
import { readSdk } from "../../api/ui/sdk-declarations.ts";
import { methodsOf, sdkPage } from "../../api/ui/sdk-reference.ts";
import { document } from "../../openapi/generated/document.ts";

const sdk = readSdk();
const page = sdkPage(sdk);
const api = referencePage(document);
const idsIn = (html: string) => [...html.matchAll(/ id="([^"]+)"/g)].map((match) => match[1]);

test("every name that a program can import is on the page, once", () => {
  const ids = idsIn(page);
  expect(new Set(ids).size).toBe(ids.length);
  const ofApi = [
    "AuditRecord",
    "ClusterNodes",
    "ClusterStatus",
    "ErrorCode",
    "Grant",
    "Lease",
    "LeaseGranted",
    "LeasePage",
    "Lock",
    "LockPage",
    "Policy",
    "Problem",
    "ReleaseAsked",
    "Rollout",
    "RolloutStep",
  ];
  const elsewhere = [...ofApi, "SnapshotHead", "SnapshotKey", "SnapshotLine", "WatchTarget"];
  for (const name of elsewhere) expect(idsIn(api), name).toContain(`schema-${name}`);
  expect(sdk.names.filter((name) => !ids.includes(name))).toEqual(elsewhere);
});

test("every link has a target", () => {
  const links = [...page.matchAll(/href="(docs)?#([^"]+)"/g)];
  expect(links.length).toBeGreaterThan(300);
  const lost = links.filter(([, ofApi, id]) => !idsIn(ofApi === undefined ? page : api).includes(id));
  expect(lost.map(([link]) => link)).toEqual([]);
});

test("every method that a program can call shows an example", () => {
  const methods = sdk.declarations.flatMap((one) => methodsOf(one).map((method) => ({ ...method, owner: one.name })));
  expect(methods.length).toBeGreaterThan(40);
  expect(methods.filter(({ about }) => !about.includes("```ts")).map(({ owner, name }) => `${owner}.${name}`)).toEqual([]);
});

test("a method is shown as it is called, and its types link to their definitions", () => {
  expect(page).toContain(
    '<pre>acquire(name: string, options: <a href="#AcquireOptions">AcquireOptions</a>): Promise&lt;<a href="#Result">Result</a>&lt;' +
      '<a href="#Hold">Hold</a>, <a href="#AcquireError">AcquireError</a>>></pre>',
  );
});
