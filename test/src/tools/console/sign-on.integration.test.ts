/** Single sign-on against oidc-provider: the console, also behind nginx, and the CLI. */

import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { clusterVersionSupported } from "../../../../src/core/machine/versions.ts";
import { beginSignOn, finishSignOn } from "../../../../src/node/security/jwt/sign-on.ts";
import { hasNginx, startNginx } from "../../../kit/nginx.ts";
import { freePorts } from "../../../kit/ports.ts";
import { TestCluster } from "../../../kit/test-cluster.ts";
import { until } from "../../../kit/until.ts";
import { startOpenIdProvider } from "../../node/security/jwt/openid-provider.ts";
import { endAll, keyhold, Running } from "../cli/command.ts";
import { hasBrowser, openPage, startBrowser, type Watched } from "./browser.ts";
import { checkLooks } from "./console.ts";

const button = (scope, name: string) => scope.getByRole("button", { name, exact: true });
const see = (scope, text: string | RegExp) => scope.getByText(text).first().waitFor();
const signOn = (page: Page) => button(page, "Continue with single sign-on").click();
const loginIn = (page: Page) =>
  page.evaluate<{ refreshToken: string }>("JSON.parse(sessionStorage['keyhold-login'])");
const makeRenewalDue = (page: Page) =>
  page.evaluate(`sessionStorage["keyhold-login"] =
    JSON.stringify({ ...JSON.parse(sessionStorage["keyhold-login"]), renewAtMs: 0 })`);

async function authenticate(page: Page, subject: string): Promise<void> {
  await page.getByLabel("Subject").fill(subject);
  // A popup may close before the key is released.
  await page.evaluate("void setTimeout(() => document.forms[0].submit())");
}

describe.skipIf(!hasBrowser || !hasNginx)("single sign-on", () => {
  let provider: Awaited<ReturnType<typeof startOpenIdProvider>>;
  let cluster: TestCluster;
  let browser: Browser;
  let proxy: Awaited<ReturnType<typeof startNginx>>;
  let admin: KeyholdClient;
  let consoleUrl: string;
  const home = mkdtempSync(join(tmpdir(), "keyhold-login-"));
  const opened: Watched[] = [];

  beforeAll(async () => {
    const [port] = await freePorts(1);
    consoleUrl = `http://127.0.0.1:${port}/tools/keyhold/ui`;
    // The provider ignores the port of a loopback URL, so the second one covers every node.
    provider = await startOpenIdProvider([consoleUrl, "http://127.0.0.1/ui"]);
    const environment = {
      KEYHOLD_AUTH: "required",
      KEYHOLD_ALLOWED_HOSTS: `127.0.0.1:${port}`,
      KEYHOLD_JWT_ISSUER: provider.issuer,
      KEYHOLD_JWT_AUDIENCE: "keyhold",
      KEYHOLD_JWT_KEYS: `${provider.issuer}/jwks`,
      KEYHOLD_OIDC_SCOPES: "openid email groups offline_access",
    };
    [cluster, browser] = await Promise.all([TestCluster.start({ environment }), startBrowser()]);
    const token = await until("the first admin exists", () => {
      const file = cluster.nodes
        .map(({ dataDir }) => join(dataDir, "admin-token"))
        .find(existsSync);
      return file && readFileSync(file, "utf8").trim();
    });
    admin = createClient({ endpoints: cluster.urls, token, requestTimeoutMs: 60_000 });
    await until("the token is valid", async () => (await admin.identity.whoami()).ok);
    await until("groups apply", async () => {
      return unwrap(await admin.cluster.status()).clusterVersion >= clusterVersionSupported;
    });
    const verbs = ["read", "write", "delete"] as const;
    unwrap(await admin.identity.putRole("editor", [{ kind: "config", verbs, prefix: "" }]));
    unwrap(await admin.identity.putPrincipal("group:web", ["editor"]));
    unwrap(await admin.identity.putPrincipal("group:ops", ["admin"]));
    const pass = `rewrite ^/(tools/keyhold|unregistered)(/.*) $2 break; proxy_http_version 1.1;
      proxy_set_header Host $host; proxy_set_header Upgrade $http_upgrade;
      proxy_set_header Connection $http_connection; proxy_pass ${cluster.urls[0]};`;
    proxy = await startNginx(`error_log /dev/null; location / { ${pass} }`, port);
  });
  afterEach(async () => {
    await endAll();
    const closed = opened.splice(0);
    for (const { page } of closed) await page.context().close();
    // The browser navigates to the provider, and the policy would report any other request to it.
    const problems = closed.flatMap((each) => each.problems);
    expect(problems.filter((text) => !text.startsWith("asked http://127.0.0.1:"))).toEqual([]);
  });
  afterAll(async () => {
    await Promise.all([admin?.close(), browser?.close(), proxy?.[Symbol.asyncDispose]()]);
    await cluster?.[Symbol.asyncDispose]();
    provider?.stop();
    rmSync(home, { recursive: true });
  });

  const hire = (subject: string, name: string, ...groups: string[]) =>
    provider.accounts.set(subject, { email: `${name}@example.org`, groups });
  const open = async (url: string) => {
    const watched = await openPage(browser, url);
    opened.push(watched);
    return watched.page;
  };
  const cli = (...args: string[]) =>
    [
      args,
      { env: { XDG_CONFIG_HOME: home, KEYHOLD_ENDPOINTS: cluster.urls.join(), KEYHOLD_TOKEN: "" } },
    ] as const;
  const startLogin = async () => {
    const login = new Running(...cli("login", "--no-browser"));
    const url = await until("the URL is printed", () => /at (http\S+)\n/.exec(login.stderr)?.[1]);
    return { login, url };
  };

  test("a person signs in behind a proxy, loses a group, keeps an edit, and signs out", async () => {
    hire("1", "ann", "web", "unknown");
    unwrap(await admin.config.put("web/motd", "hello", { contentType: "text/plain" }));
    const page = await open(`${consoleUrl}#config/web/motd`);
    await button(page, "Continue with single sign-on").waitFor();
    await checkLooks(page, "sign-on");
    await signOn(page);
    await authenticate(page, "1");
    await see(page, "Signed in as ann@example.org");
    await see(page, "Roles: editor");
    expect(page.url()).toBe(`${consoleUrl}#config/web/motd`);
    await button(page, "Edit").click();
    await page.getByRole("textbox", { name: /^Value/ }).fill("unsaved");

    hire("1", "ann");
    await makeRenewalDue(page);
    await see(page, "none of your groups has access");
    await see(page, /principal jwt:1 does not exist\. It has no groups in the claim "groups"/);
    hire("1", "ann", "web");
    await button(page, "Continue with single sign-on").waitFor();
    await checkLooks(page, "sign-on-again");
    const [popup] = await Promise.all([page.context().waitForEvent("page"), signOn(page)]);
    await until("the popup has closed", () => popup.isClosed());
    await page.getByRole("dialog").waitFor({ state: "detached" });
    await button(page, "Save").click();
    await page
      .getByTitle("ann@example.org (jwt:1)")
      .getByText("ann@example.org", { exact: true })
      .waitFor();
    expect(unwrap(await admin.config.getText("web/motd")).text).toBe("unsaved");
    await page.evaluate('location.hash = "activity/web/motd?author=ann@example.org"');
    await page.getByRole("link", { name: "ann@example.org" }).waitFor();

    const { refreshToken } = await loginIn(page);
    expect(await provider.knows(refreshToken)).toBe(true);
    await button(page, "Sign out").click();
    await signOn(page);
    // The provider asks again, although it still has a session.
    await page.getByLabel("Subject").waitFor();
    await until("it is revoked", async () => !(await provider.knows(refreshToken)));
  });

  test("the console rejects a wrong state, and reports a refusal", async () => {
    const url = `${cluster.urls[1]}/ui`;
    const answer = `?code=c&state=wrong&iss=${provider.issuer}`;
    const page = await open(url + answer);
    await see(page, "Single sign-on failed: this tab did not start it.");
    await signOn(page);
    await page.getByLabel("Subject").waitFor();
    await page.goto(url + answer);
    await see(page, 'unexpected "state"');
    await signOn(page);
    await authenticate(page, "");
    await see(page, "the provider reported access_denied");
    expect(await page.evaluate("sessionStorage.length")).toBe(0);

    hire("2", "bob", "web");
    await signOn(page);
    await authenticate(page, "2");
    await see(page, "Signed in as bob@example.org");
  });

  test("a console at an unregistered URL gets no code", async () => {
    const page = await open(`${proxy.url}/unregistered/ui`);
    await signOn(page);
    await see(page, "invalid_redirect_uri");
  });

  test("a token for another client gets 401, and the node redeems no code for one", async () => {
    hire("3", "cy", "ops");
    const settings = {
      ...(await (await fetch(`${cluster.urls[0]}/sign-on`)).json()),
      clientId: "other",
    };
    // A page that starts no script, so that the code stays in the URL.
    const redirectUri = `${cluster.urls[0]}/callback`;
    const { attempt, url } = await beginSignOn(settings, { redirectUri });
    const page = await open(url);
    await authenticate(page, "3");
    await page.waitForURL(`${redirectUri}?*`);
    const query = new URL(page.url()).searchParams;
    const relayed = await finishSignOn(attempt, query, (_url, request) =>
      fetch(`${cluster.urls[0]}/sign-on/token`, request),
    );
    expect(relayed).toEqual({ ok: false, error: expect.stringContaining("invalid_grant") });
    const { idToken } = unwrap(await finishSignOn(attempt, query, fetch));
    expect((await keyhold(...cli("whoami", "--token", idToken))).status).toBe(8);

    const body = new URLSearchParams({ grant_type: "password" });
    const guess = await fetch(`${cluster.urls[0]}/sign-on/token`, { method: "POST", body });
    expect(await guess.json()).toEqual({ error: "unsupported_grant_type" });
  });

  test("the CLI logs in, renews once for parallel commands, and logs out", async () => {
    hire("4", "dee", "ops", "web");
    const { login, url } = await startLogin();
    const callback = new URL(url).searchParams.get("redirect_uri");
    expect((await fetch(`${callback}?code=c&state=wrong`)).status).toBe(400);
    await authenticate(await open(url), "4");
    expect(await login.ended()).toMatchObject({
      status: 0,
      stderr: expect.stringContaining("Signed in as dee@example.org (jwt:4). Roles: admin editor"),
    });
    const directory = join(home, "keyhold/logins");
    const file = join(directory, readdirSync(directory)[0]);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect((await keyhold(...cli("role", "set", "viewer", "read:config:*"))).status).toBe(0);
    const audit = await keyhold(...cli("audit", "--principal", "jwt:4"));
    expect(audit.stdout).toContain("dee@example.org (jwt:4)");
    expect((await keyhold(...cli("whoami", "--endpoints", cluster.urls[0]))).status).toBe(8);

    hire("4", "dee", "web");
    const saved = () => JSON.parse(readFileSync(file, "utf8"));
    writeFileSync(file, JSON.stringify({ ...saved(), renewAtMs: 0 }));
    const parallel = await Promise.all(
      [1, 2, 3].map(() => keyhold(...cli("whoami", "-o", "json"))),
    );
    for (const { stdout } of parallel) expect(JSON.parse(stdout).roles).toEqual(["editor"]);

    const { refreshToken } = saved();
    expect(await provider.knows(refreshToken)).toBe(true);
    expect((await keyhold(...cli("logout"))).stderr).toBe("Signed out.\n");
    expect(readdirSync(directory)).toEqual([]);
    expect(await provider.knows(refreshToken)).toBe(false);
  });

  test("the CLI keeps no login of a person without a group", async () => {
    hire("5", "eve", "/web");
    const { login, url } = await startLogin();
    await authenticate(await open(url), "5");
    expect(await login.ended()).toMatchObject({
      status: 8,
      stderr: expect.stringMatching(/jwt:5 does not exist.*groups: group:\+2Fweb\./),
    });
    expect((await keyhold(...cli("logout"))).stderr).toContain("not signed in");
  });
});

describe.skipIf(!hasBrowser)("single sign-on with a client secret", () => {
  test("the console and the CLI sign in, renew and sign out, and never see the secret", async () => {
    const secret = "only for/the+provider";
    const home = mkdtempSync(join(tmpdir(), "keyhold-login-"));
    onTestFinished(() => rmSync(home, { recursive: true }));
    const provider = await startOpenIdProvider(["http://127.0.0.1/ui"], secret);
    onTestFinished(provider.stop);
    provider.accounts.set("1", { email: "ann@example.org", groups: ["ops"] });
    const secretFile = join(home, "secret");
    writeFileSync(secretFile, "outdated\n");
    const environment = {
      KEYHOLD_AUTH: "required",
      KEYHOLD_LOG_LEVEL: "trace",
      KEYHOLD_JWT_ISSUER: provider.issuer,
      KEYHOLD_JWT_AUDIENCE: "keyhold",
      KEYHOLD_JWT_KEYS: `${provider.issuer}/jwks`,
      KEYHOLD_OIDC_SCOPES: "openid email groups offline_access",
      KEYHOLD_OIDC_CLIENT_SECRET_FILE: secretFile,
    };
    await using cluster = await TestCluster.start({ nodes: 1, environment });
    const [{ dataDir, apiUrl }] = cluster.nodes;
    const tokenFile = join(dataDir, "admin-token");
    await until("the first admin exists", () => existsSync(tokenFile));
    // The first endpoint is dead.
    const endpoints = [`http://127.0.0.1:${(await freePorts(1))[0]}`, apiUrl].join();
    const env = { XDG_CONFIG_HOME: home, KEYHOLD_ENDPOINTS: endpoints, KEYHOLD_TOKEN: "" };
    const grant = ["principal", "set", "group:ops", "admin", "--token", `@${tokenFile}`];
    await until("the group exists", async () => (await keyhold(grant, { env })).status === 0);

    const browser = await startBrowser();
    onTestFinished(() => browser.close());
    const { page } = await openPage(browser, `${apiUrl}/ui`);
    await signOn(page);
    await authenticate(page, "1");
    await see(page, "does not accept the client ID or the client secret");
    writeFileSync(secretFile, `${secret}\r\n`);
    await signOn(page);
    await see(page, "Signed in as ann@example.org");

    const login = new Running(["login", "--no-browser"], { env });
    onTestFinished(endAll);
    const inBrowser = JSON.stringify(await loginIn(page));
    await page.goto(
      await until("the URL is printed", () => /at (http\S+)\n/.exec(login.stderr)?.[1]),
    );
    expect((await login.ended()).status).toBe(0);
    const directory = join(home, "keyhold/logins");
    const file = join(directory, readdirSync(directory)[0]);
    const saved = () => JSON.parse(readFileSync(file, "utf8"));
    writeFileSync(file, JSON.stringify({ ...saved(), renewAtMs: 0 }));
    expect(await keyhold(["whoami"], { env })).toMatchObject({ status: 0 });
    const renewed = saved();
    expect(renewed.renewAtMs).toBeGreaterThan(0);
    const doctor = await keyhold(["doctor", "-o", "json"], { env });
    expect(await provider.knows(renewed.refreshToken)).toBe(true);
    expect((await keyhold(["logout"], { env })).stderr).toBe("Signed out.\n");
    expect(await provider.knows(renewed.refreshToken)).toBe(false);

    const log = cluster.nodes[0].output;
    expect(log).toContain("invalid_client");
    expect(JSON.stringify([inBrowser, renewed, login.stderr, doctor, log])).not.toMatch(
      /only.{1,3}for|outdated/,
    );
  });
});
