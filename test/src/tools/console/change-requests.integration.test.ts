import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { hasBrowser } from "./browser.ts";
import { checkLooks, hostile, startConsole, type TestConsole } from "./console.ts";

describe.skipIf(!hasBrowser)("change requests in the console", () => {
  let site: TestConsole;
  /** Cy has only the permissions that the guide names for proposing, and may read staging. */
  let cyToken: string;
  let cyClient: KeyholdClient;
  beforeAll(async () => {
    site = await startConsole();
    const { url } = site.api.on;
    cyToken = await site.api.principal(
      [
        { kind: "config", verbs: ["read"], prefix: "staging/" },
        { kind: "config", verbs: ["read"], prefix: "prod/" },
        { kind: "config", verbs: ["write"], prefix: "_staged/prod/" },
      ],
      "cy",
    );
    cyClient = createClient({ endpoints: [url], token: cyToken });
    const values = { host: '"db-1"', port: "5432", flag: "false" };
    for (const [name, text] of Object.entries(values)) await site.put(`prod/${name}`, text);
    await site.put("_policies/prod/", '{"approvalRequired":true}');
    await site.put("_schemas/prod/port", '{"type":"integer","maximum":9999}');
  });
  afterEach(async () => expect(await site.closePages()).toEqual([]));
  afterAll(async () => {
    cyClient?.close();
    await site?.stop();
  });

  const button = (scope, name: string) => scope.getByRole("button", { name, exact: true });
  const value = (page) => page.getByRole("textbox", { name: /^Value/ });
  const confirm = (page, name: string) => button(page.getByRole("dialog"), name).click();
  const valuesOf = (...names: string[]) =>
    Promise.all(names.map((name) => site.get(`prod/${name}`)));

  test("a promotion is proposed, amended under the reviewer, and approved as a whole", async () => {
    await site.put("staging/host", '"db-2"');
    await site.put("staging/port", "64320");
    await site.put(
      "staging/app",
      '{"db":{"$ref":"keyhold:staging/host"},"tls":{"$ref":"keyhold:shared/tls"}}',
    );
    const outside = "prod/app refers to shared/tls, outside the protected prefix";
    const cy = await site.openWith(cyToken, "compare?source=staging/&target=prod/");
    await cy.getByRole("button", { name: /^Select all/ }).click();
    await cy.getByRole("button", { name: /^Copy 3/ }).click();
    await cy
      .getByRole("list", { name: "Warnings" })
      .getByText(/prod\/port.*9999/)
      .waitFor();
    expect(await button(cy, "Save").count()).toBe(0);
    await site.put("staging/port", "6432");
    await cy.reload();
    await cy.getByRole("button", { name: /^Select all/ }).click();
    await cy.getByRole("button", { name: /^Copy 3/ }).click();
    await cy.getByRole("dialog").getByText(outside).waitFor();
    await cy.getByLabel("Comment (optional)").fill(hostile);
    await confirm(cy, "Propose");
    await cy.getByRole("link", { name: "See pending changes" }).click();

    const bob = await site.open("bob", "review");
    await bob.getByText("1 waiting").waitFor();
    for (const text of [outside, "by cy", hostile]) await bob.getByText(text).waitFor();
    await checkLooks(bob, "request");
    await button(bob, "Approve all 3").click();

    await button(cy, "Amend").click();
    await cy
      .getByRole("region", { name: "Draft" })
      .getByRole("link", { name: "prod/port" })
      .click();
    await cy.getByRole("heading", { name: "prod/port", level: 1 }).waitFor();
    await button(cy, "Edit").click();
    await value(cy).fill("70000");
    await cy.locator(".violation").getByText("9999").waitFor();
    await checkLooks(cy, "amend");
    await value(cy).fill("6433");
    await button(cy, "Add to draft").click();
    await button(cy, "Review draft").click();
    await confirm(cy, "Amend");

    await bob.getByRole("dialog").getByText("You saw: 6432 → Now proposed: 6433").waitFor();
    expect(await button(bob.getByRole("dialog"), "Approve").isDisabled()).toBe(true);
    await confirm(bob, "Cancel");
    await bob.getByText("Current: 5432 → Proposed: 6432").waitFor();
    expect(await button(bob, "Approve all 3").count()).toBe(0);
    await checkLooks(bob, "request-amended");
    await button(bob, "Review the new version").click();
    await button(bob, "Approve all 3").click();
    await bob.getByLabel("Comment (optional)").fill("checked");
    await confirm(bob, "Approve");
    await bob.getByText("No changes are waiting").waitFor();
    expect(await valuesOf("host", "port", "app")).toEqual([
      '"db-2"',
      "6433",
      '{"db":{"$ref":"keyhold:prod/host"},"tls":{"$ref":"keyhold:shared/tls"}}',
    ]);

    const reader = await site.open("reader", "config/prod/port");
    await reader
      .getByRole("region", { name: "History" })
      .getByText(`proposed by cy: ${hostile} approved by bob: checked`)
      .waitFor();
  });

  test("a rollout is rejected with a reason, withdrawn, kept by an amendment, and started by an approval", async () => {
    const cy = await site.openWith(cyToken, "config/prod/flag");
    const changes = [{ key: "prod/flag", value: true }];
    const { id } = unwrap(await cyClient.config.requests.propose(changes));
    const ann = await site.open("ann", `review?id=${id}`);
    await button(ann, "Reject").click();
    await ann.getByLabel("Reason (optional)").fill("roll it out");
    await confirm(ann, "Reject");
    await ann.getByRole("link", { name: "Decided" }).click();
    await ann.getByText("rejected by ann: roll it out").waitFor();
    await checkLooks(ann, "requests-decided");
    const record = await site.openWith(cyToken, `review?id=${id}`);
    await record.getByText(/Rejected by ann .*: roll it out/).waitFor();
    await record.getByText("Before: false → Proposed: true").waitFor();
    await checkLooks(record, "request-rejected");
    await cy.reload();

    const second = unwrap(await cyClient.config.requests.propose(changes));
    await button(
      cy.getByRole("region", { name: `Change request ${second.id}` }),
      "Withdraw",
    ).click();
    await confirm(cy, "Withdraw");
    await ann.getByText("withdrawn by cy").waitFor();

    await button(cy, "Propose a rollout").click();
    await value(cy).fill("true");
    await button(cy, "Propose rollout").click();
    await cy.getByText("It starts when another principal approves").waitFor();
    await button(cy, "Amend").click();
    await button(cy, "Review draft").click();
    await cy.getByLabel("Comment (optional)").fill("slowly");
    await confirm(cy, "Amend");
    await cy.getByText("Nothing changes until").waitFor();
    const bob = await site.open("bob", "config/prod/flag");
    await bob.getByText("Amended by cy").waitFor();
    await bob.getByText("Approving starts a rollout").waitFor();
    await button(bob, "Approve").click();
    await confirm(bob, "Approve");
    await bob
      .getByRole("region", { name: "Rollout of prod/flag" })
      .getByText("approved by bob")
      .waitFor();
    await button(bob, "Promote").click();
    await button(bob.getByRole("dialog"), "Propose").waitFor();
    expect(await valuesOf("flag")).toEqual(["false"]);
  });

  const protect = (prefix: string) => site.put(`_policies/${prefix}`, '{"approvalRequired":true}');
  /** The client of a new principal that may read, write and propose under `prefix`. */
  const clientFor = async (prefix: string, ...extra: string[]) => {
    const verbs = ["read", "write", "delete"];
    const token = await site.api.principal([
      { kind: "config", verbs: [...verbs, ...extra], prefix },
      { kind: "config", verbs, prefix: `_staged/${prefix}` },
    ]);
    const client = createClient({ endpoints: [site.api.on.url], token });
    onTestFinished(async () => {
      for (const request of unwrap(await client.config.requests.list({ prefix })).items)
        await client.config.requests.withdraw(request);
      await client.close();
    });
    return { token, config: client.config };
  };

  test("an override needs its permission and a reason, and a request shows the hotfix that it would undo", async () => {
    await site.put("hot/pool", "10");
    await protect("hot/");
    const dee = await clientFor("hot/");
    const { id } = unwrap(await dee.config.requests.propose([{ key: "hot/pool", value: 20 }]));
    const bob = await site.open("bob", "config/hot/pool");
    await bob.getByText("Current: 10 → Proposed: 20").waitFor();
    await button(bob, "Edit").click();
    await button(bob, "Propose").waitFor();
    expect(await bob.getByLabel("Emergency override").count()).toBe(0);
    await button(bob, "Cancel").click();

    const onCall = await clientFor("hot/", "override");
    const page = await site.openWith(onCall.token, "config/hot/pool");
    await button(page, "Edit").click();
    await value(page).fill("5");
    await page.getByLabel("Emergency override").check();
    await button(page, "Override and save").click();
    await page.locator("input:invalid:focus").fill(hostile);
    await checkLooks(page, "override");
    await button(page, "Override and save").click();
    await page.getByText("Saved.", { exact: true }).waitFor();
    expect(unwrap(await dee.config.get("hot/pool"))).toMatchObject({
      value: 5,
      override: { reason: hostile },
    });

    await bob.getByText("1 key changed after you opened the request").waitFor();
    expect(await button(bob, "Approve").count()).toBe(0);
    const proposer = await site.openWith(dee.token, `review?id=${id}`);
    await proposer.getByText("Before: 10 → After: 5").waitFor();
    await button(proposer, "Bring up to date").click();
    await proposer.getByLabel("Keep my values").check();
    await confirm(proposer, "Update");
    await proposer.getByText("Brought up to date by").waitFor();
    expect(await button(proposer, "Bring up to date").count()).toBe(0);

    unwrap(await onCall.config.put("hot/pool", 6, { override: "again" }));
    await bob.getByText("Before: 10 → After: 6").waitFor();
    await button(bob, "Review the new version").click();
    await bob.getByText("Current: 6 → Proposed: 20").waitFor();
    await button(bob, "Approve").click();
    await confirm(bob, "Approve");
    await checkLooks(bob, "request-moved");
    expect(await site.get("hot/pool")).toBe("6");
    await bob.getByLabel("Overwrite the 1 key").check();
    await confirm(bob, "Approve");
    await expect.poll(() => site.get("hot/pool")).toBe("20");
  });

  test("bringing a request up to date merges a hotfix, shows conflicts, and keeps the override in view", async () => {
    await site.put("merge/pool", '{"size":20,"host":"db-1","idle":1}');
    await protect("merge/");
    const dee = await clientFor("merge/", "override");
    const changes = [{ key: "merge/pool", value: { size: 40, host: "db-1", idle: 2 } }];
    const { id } = unwrap(await dee.config.requests.propose(changes));
    unwrap(
      await dee.config.put(
        "merge/pool",
        { size: 20, host: "db-2", idle: 3 },
        { override: "INC-42" },
      ),
    );
    const page = await site.openWith(dee.token, `review?id=${id}`);
    await page.getByText("out of date", { exact: true }).waitFor();
    await button(page, "Bring up to date").click();
    await page.getByRole("row", { name: ".idle 1 3 2" }).waitFor();
    await checkLooks(page, "request-merge");
    await page.getByLabel("Keep my values").check();
    await confirm(page, "Update");
    await page.getByText("Amended by").waitFor();
    await page.getByText(/replaces an emergency override.*INC-42/).waitFor();
    expect(await site.get("_staged/merge/pool")).toBe('{"size":40,"host":"db-2","idle":2}');
  });

  test("a request that spans two teams says who can decide it, and does not count as waiting for one team", async () => {
    const [both, shop] = [await clientFor("two/"), await clientFor("two/shop/")];
    for (const keys of [["two/shop/a", "two/billing/a"], ["two/shop/b"]])
      unwrap(await both.config.requests.propose(keys.map((key) => ({ key, value: 1 }))));
    const page = await site.openWith(shop.token, "review");
    await page.getByText("1 that you may not see. Only a principal").waitFor();
    await page.getByText("1 waiting").waitFor();
    await checkLooks(page, "request-two-teams");
  });

  const edit = async (page, opener = "Edit") => {
    await button(page, opener).click();
    await value(page).fill("3");
  };
  /** Each opens a form that changes the key `n`, which was 1 and is 2, and leaves it as `left`. */
  const forms = [
    { name: "edit", left: "3", open: (page) => edit(page) },
    {
      name: "draft",
      left: "3",
      open: async (page) => {
        await edit(page);
        await button(page, "Add to draft").click();
        await button(page, "Review draft").click();
      },
    },
    { name: "delete", left: undefined, open: (page) => button(page, "Delete").click() },
    {
      name: "rollback",
      left: "1",
      open: (page) => page.getByRole("button", { name: /^Roll back to this/ }).click(),
    },
    { name: "rollout", left: "2", open: (page) => edit(page, "Propose a rollout") },
    { name: "promote", left: "3", open: (page) => button(page, "Promote").click() },
    {
      name: "folder",
      left: undefined,
      open: async (page, prefix: string) => {
        await page
          .getByRole("navigation", { name: "Parent folders" })
          .getByRole("link")
          .last()
          .click();
        await page.getByText("protected", { exact: true }).waitFor();
        await button(page, "Delete folder").click();
        await page.getByLabel("To confirm").fill(prefix);
      },
    },
  ];

  describe.each(["proposed", "overridden"])("a change can be %s", (way) => {
    test.each(forms)("in the form $name", async ({ name, left, open }) => {
      // The policy is on a wider prefix than the caller may read.
      const prefix = `${way}-${name}/team/`;
      const key = `${prefix}n`;
      const [dee, reviewer] = [await clientFor(prefix, "override"), await clientFor(prefix)];
      for (const text of ["1", "2"]) await site.put(key, text);
      if (name === "promote")
        unwrap(await dee.config.rollouts.start(key, 3, { steps: [{ percent: 5 }] }));
      await protect(`${way}-${name}/`);
      const page = await site.openWith(dee.token, `config/${key}`);
      await open(page, prefix);
      await page.getByLabel("Emergency override").setChecked(way === "overridden");
      if (way === "overridden") {
        await page.getByLabel("Reason (required)").fill("INC-42");
        await page.getByRole("button", { name: /^Override and/ }).click();
        const last = async () => unwrap(await dee.config.changes(key)).items[0].override;
        await expect.poll(last).toEqual({ reason: "INC-42" });
      } else {
        if (name === "folder" || name === "promote") await checkLooks(page, `propose-${name}`);
        await page.getByRole("button", { name: /^Propose( rollout)?$/ }).click();
        const waiting = async () => unwrap(await dee.config.requests.list({ prefix })).items;
        await expect.poll(waiting).toHaveLength(1);
        unwrap(await reviewer.config.requests.approve((await waiting())[0]));
      }
      expect(await site.get(key)).toBe(left);
    });
  });

  test("a long rollback keeps its warnings and buttons in view, and leaves out chosen, purged and pending keys", async () => {
    const dee = await clientFor("back/", "manage");
    const keys = Array.from({ length: 40 }, (_, n) => `back/k${10 + n}`);
    const write = async (value: string) =>
      unwrap(await dee.config.transact({ writes: keys.map((key) => ({ key, value })) }));
    await write("good");
    await write("bad");
    unwrap(await dee.config.purge("back/k10", "all"));
    await protect("back/");
    const other = unwrap(await dee.config.requests.propose([{ key: "back/k11", value: "other" }]));
    const page = await site.openWith(dee.token, "activity/back/");
    await page
      .getByRole("button", { name: /^Diff of back\/k12/ })
      .first()
      .click();
    await button(page, "Roll back all of back/").click();
    const dialog = page.getByRole("dialog");
    const leftOut = page.getByRole("list", { name: "Left out" });
    await leftOut.getByText("back/k10 is left out: its earlier value was purged").waitFor();
    await leftOut
      .getByText(`back/k11 is left out: change request ${other.id} is pending`)
      .waitFor();
    await dialog.getByLabel("back/k12").uncheck();
    await checkLooks(page, "rollback-long");
    for (const size of [
      { width: 390, height: 660 },
      { width: 1280, height: 720 },
    ]) {
      await page.setViewportSize(size);
      for (const part of [leftOut, button(dialog, "Propose")]) {
        const edgesInView = async () => {
          const { y, height } = await part.boundingBox();
          return [y > 0, y + height < size.height];
        };
        await expect.poll(edgesInView).toEqual([true, true]);
      }
      expect((await dialog.locator(".change").first().boundingBox()).height).toBeLessThan(32);
    }
    await confirm(page, "Propose");
    await page.getByText("Proposed, without 3 keys.").waitFor();
    const { items } = unwrap(await dee.config.requests.list({ prefix: "back/" }));
    expect(items.map(({ changes }) => changes.map(({ key }) => key))).toEqual([
      ["back/k11"],
      keys.slice(3),
    ]);
  });

  test("a promotion leaves out a key that another request holds, and says so", async () => {
    for (const name of ["a", "b"]) await site.put(`to/from/${name}`, "1");
    await protect("to/live/");
    const dee = await clientFor("to/");
    unwrap(await dee.config.requests.propose([{ key: "to/live/a", value: 7 }]));
    const page = await site.openWith(dee.token, "compare?source=to/from/&target=to/live/");
    await page.getByRole("button", { name: /^Select all/ }).click();
    await page.getByRole("button", { name: /^Copy 2/ }).click();
    await page.getByRole("heading", { name: "Propose 1 change?" }).waitFor();
    await confirm(page, "Propose");
    await page.getByRole("status").getByText("to/live/a is left out").waitFor();
    expect([await site.get("_staged/to/live/a"), await site.get("_staged/to/live/b")]).toEqual([
      "7",
      "1",
    ]);
  });

  test("Save never proposes: under a policy that the page did not know, it turns into Propose", async () => {
    await site.put("late/pool", "1");
    onTestFinished(() => site.remove("_staged/late/pool"));
    const ann = await site.open("ann", "config/late/pool");
    await ann.route("**/v1/policies*", (route) =>
      route.fulfill({ json: { items: [], sensitivePrefixes: [], protectedPrefixes: [] } }),
    );
    await button(ann, "Edit").click();
    await value(ann).fill("2");
    await site.put("_policies/late/", '{"approvalRequired":true}');
    await button(ann, "Save").click();
    await ann.getByText("this change needs approval").waitFor();
    expect(await site.get("_staged/late/pool")).toBeUndefined();
    await button(ann, "Propose").click();
    await ann.getByText("Nothing changes until").waitFor();
    expect(await site.get("_staged/late/pool")).toBe("2");
  });
});
