/** `env`, `render`, `export`, `cp` and `mv` use all of the stored config, or fail without output. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";
import { runInProcess } from "./in-process.ts";

let api: Awaited<ReturnType<typeof startGuardedApi>>;
let client: KeyholdClient;
let narrow: string;

beforeAll(async () => {
  api = await startGuardedApi();
  client = createClient({ endpoints: [api.on.url], token: api.admin });
  const stored = {
    "shop/limit": 5,
    "shop/ui/theme": "dark",
    "base/db": { host: "a", port: 1 },
    "base/broken": { $ref: "keyhold:nowhere" },
    "prod/db": { host: "b" },
    "ref/theme": { $ref: "keyhold:shop/ui/theme" },
    "half/text": "\ud800",
    "quote/safe": "it's",
    "quotes/text": "it's $5",
    "leased/db": { host: "a" },
  };
  for (const [key, value] of Object.entries(stored)) await unwrap(client.config.put(key, value));
  const { leaseId } = await unwrap(client.leases.grant({ ttlMs: 600_000 }));
  await unwrap(client.config.put("leased/limit", 6, { leaseId }));
  const verbs = ["read", "write", "delete"] as const;
  narrow = await api.principal(
    ["shop/ui/", "copy/"].map((prefix) => ({ kind: "config", verbs: [...verbs], prefix })),
  );
});
afterAll(async () => {
  client.close();
  await api.on.stop();
});

/** A word in braces, such as `{db,.host}`, stands for a template with that placeholder. */
function run(line: string, token = api.admin) {
  const [name, ...args] = line.split(" ").map((word) => {
    if (!word.startsWith("{")) return word;
    const file = join(temporaryDirectory(), "template");
    writeFileSync(file, `{${word.replace(",", " ")}}`);
    return file;
  });
  return runInProcess([api.on.url], name, ["--token", token, ...args]);
}

test.each([
  "env shop/ -- true",
  "env shop/ --no-resolve -- true",
  "render {ui/theme} --layer shop/",
  "export shop/",
  "export",
  "cp shop/ copy/",
  "mv shop/ copy/",
])("%s is denied to a token for a part of the prefix", async (line) => {
  expect(await run(line, narrow)).toMatchObject({
    status: 8,
    stdout: "",
    stderr: expect.stringContaining("permission_denied"),
  });
});

test.each(["ls shop/", "export shop/ui/", "render {theme} --layer shop/ui/", "cp shop/ui/ copy/"])(
  "%s works with that token",
  async (line) => {
    expect((await run(line, narrow)).status).toBe(0);
  },
);

test("clients --wait is denied to a token that may not see all clients of the prefix", async () => {
  const live = client.config.live("shop/");
  await unwrap(live.ready());
  expect((await run("clients shop/ --wait 1m", narrow)).status).toBe(8);
  expect((await run("clients shop/ui/ --wait 1m", narrow)).status).toBe(0);
  live.close();
});

test.each([
  ["export shpo/", 3, "no keys under shpo/"],
  ["export shpo/ --layer shop/ --format sh", 3, "no keys under shpo/"],
  ["render {limit|1} --layer shpo/", 3, "no keys under shpo/"],
  ["render {db} --layer base/ --layer prod/", 2, "--merge deep"],
  ["render {db,.port|80} --layer base/ --layer prod/", 2, "--merge replace"],
  ["render {broken} --layer base/", 4, "nowhere"],
  ["export ref/ --format sh", 2, "ref/theme has a reference"],
  ["export ref/ --format env", 2, "ref/theme has a reference"],
  ["export half/ --format sh", 2, "half/text has text that is not valid Unicode"],
  ["env half/ -- true", 2, "half/text has text that is not valid Unicode"],
  ["render {half/text}", 3, "half/text has text that is not valid Unicode"],
  ["export quotes/ --format env", 2, "use --format sh"],
  ["export shop/ --layer leased/", 2, "lack the overrides in leased/limit"],
])("%s exits with %i, and says: %s", async (line, status, text) => {
  expect(await run(line)).toMatchObject({
    status,
    stdout: "",
    stderr: expect.stringContaining(text),
  });
});

test.each([
  ["render {limit} --layer shop/ --layer empty/", "5"],
  ["render {db,.host} --layer base/ --layer prod/", "b"],
  ["render {db} --layer base/ --layer prod/ --merge replace", '{"host":"b"}'],
  ["render {ref/theme}", "dark"],
  ["render {ref/theme} --no-resolve", '{"$ref":"keyhold:shop/ui/theme"}'],
  ["export ref/ --flat", "theme:\n  $ref: keyhold:shop/ui/theme\n"],
  ["export quote/ --format env", `safe="it's"\n`],
  ["export leased/ --format env", `db='{"host":"a"}'\nlimit=6\n`],
  ["export leased/ --flat", "db:\n  host: a\n"],
])("%s prints %j", async (line, stdout) => {
  expect(await run(line)).toMatchObject({ status: 0, stdout });
});

function fileWith(text: string) {
  const file = join(temporaryDirectory(), "file.yaml");
  writeFileSync(file, text);
  return file;
}

test.each([
  ["apply FILE --prefix shop/ --prune", 8],
  ["diff FILE --prefix shop/", 8],
  ["apply FILE --prefix shop/", 0],
  ["apply FILE --prefix copy/own/ --prune", 0],
])("%s exits with %i for a token that may read the file's keys", async (line, status) => {
  const file = fileWith("ui/theme: dark");
  expect((await run(line.replace("FILE", file), narrow)).status).toBe(status);
});

test.each(["apply", "diff", "import"])("%s does not add an export's prefix twice", async (name) => {
  const file = fileWith((await run("export shop/")).stdout);
  expect(await run(`${name} ${file} --prefix shop/`)).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("omit --prefix"),
  });
  expect((await run(`${name} ${file}`)).status).toBe(0);
});

test.each([
  ["env shop/ --layer prod/* -- true", 2, "no wildcards"],
  ["export shop/ --layer prod//", 2, "doubled slash"],
  ["export base/,prod/", 2, "a comma"],
  ["cp shop/ copy//", 2, "doubled slash"],
  ["mv shop/limit copy//", 2, "doubled slash"],
  ["apply FILE --prefix copy//", 2, "doubled slash"],
  ["render {prod/db/host|1}", 3, "write {{ prod/db .host }}"],
  ["render {shop/ui,.theme|1}", 3, "write {{ shop/ui/theme }}"],
  ["render {db/host|1} --layer prod/", 3, "write {{ db .host }}"],
  ["rollback shpo/ --to 1", 3, "no keys under shpo/"],
])("the mistake in %s gives exit code %i", async (line, status, text) => {
  expect(await run(line.replace("FILE", fileWith("a: 1")))).toMatchObject({
    status,
    stdout: "",
    stderr: expect.stringContaining(text),
  });
});

test("an empty layer is a usage error", async () => {
  await expect(run("export shop/ --layer ")).rejects.toMatchObject({
    code: "commander.invalidArgument",
  });
});

test("a prefix with a comma works once it has a key", async () => {
  await unwrap(client.config.put("dc=a,dc=b/limit", 7));
  expect((await run("render {limit} --layer shop/ --layer dc=a,dc=b/")).stdout).toBe("7");
  expect((await run("cp shop/ui/ dc=a,dc=b/")).status).toBe(0);
  expect((await run(`apply ${fileWith("a: 1")} --prefix dc=a,dc=b/`)).status).toBe(0);
});

test("a default applies if no spelling has a value, also for a token that may not read the others", async () => {
  expect((await run("render {prod/db/user|1}")).stdout).toBe("1");
  expect((await run("render {shop/ui/font|1}", narrow)).stdout).toBe("1");
});

test("a later layer overrides every spelling of a variable", async () => {
  const stored = { "early/http_proxy": "old", "early/port": 1, "late/HTTP_PROXY": "new" };
  for (const [key, value] of Object.entries(stored)) await unwrap(client.config.put(key, value));
  const { stdout } = await run("export early/ --layer late/ --format env");
  expect(stdout.trim().split("\n").sort()).toEqual(["HTTP_PROXY=new", "http_proxy=new", "port=1"]);
});
