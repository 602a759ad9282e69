/**
 * A naive model of authorization: it searches lists and tries each grant for each action. It shares
 * no code with `src/core/machine/identity`.
 */
import { err, ok } from "../../../../src/core/base/result.ts";
import type {
  Grant,
  PrincipalCaller,
  ResourceKind,
  Verb,
} from "../../../../src/core/machine/caller.ts";
import type { CommandBody, CommandError, Outcome } from "../../../../src/core/machine/command.ts";

type Token = Omit<Extract<CommandBody, { readonly kind: "tokenCreate" }>, "kind">;
/** An action on one name or on a prefix. The name is empty for resources without names. */
type Deed = {
  readonly verb: Verb;
  readonly kind: ResourceKind;
  readonly name: string;
  readonly toAll?: true;
};
/** Why a command is denied before it runs. */
type Denial = Extract<CommandError, { readonly kind: "unauthenticated" | "permissionDenied" }>;

/** The permissions that a command requires. */
function deedsOf(body: CommandBody): readonly Deed[] {
  switch (body.kind) {
    case "configPut":
      return [...putsOf(body.key), ...reading("lock", body.guard?.name)];
    case "configDelete":
      return [
        { verb: "delete", kind: "config", name: body.key },
        ...reading("lock", body.guard?.name),
      ];
    case "configDeleteRange":
      return [
        { verb: "delete", kind: "config", name: body.prefix, toAll: true },
        ...reading("lock", body.guard?.name),
      ];
    case "rolloutStart":
      return [
        { verb: "write", kind: "config", name: body.key },
        ...reading("config", body.plan.healthKey),
      ];
    case "rolloutRaise":
    case "rolloutEnd":
      return [{ verb: "write", kind: "config", name: body.key }];
    case "lockAcquireAll":
      return body.names.map((name) => ({ verb: "acquire", kind: "lock", name }));
    case "configAdd":
      return [
        { verb: "read", kind: "config", name: body.key },
        ...putsOf(body.key),
        ...reading("lock", body.guard?.name),
      ];
    case "transaction":
      return [
        ...body.conditions.map(
          (one): Deed =>
            "key" in one
              ? { verb: "read", kind: "config", name: one.key }
              : { verb: "read", kind: "lock", name: one.name },
        ),
        ...reading("lock", body.guard?.name),
        ...[...body.writes, ...body.otherwise].flatMap((one): readonly Deed[] =>
          one.kind === "put"
            ? putsOf(one.key)
            : [{ verb: "delete", kind: "config", name: one.key }],
        ),
      ];
    case "configPurge":
      return [onKey("manage", body.key), onKey("read", body.key)];
    case "reviewPropose":
      return [
        ...body.changes.flatMap(({ key, precondition }) => [
          onKey("write", `_staged/${key}`),
          ...reading("config", precondition.kind === "none" ? null : key),
          ...putsOf(key).filter(({ verb }) => verb === "read"),
        ]),
        ...body.changes.flatMap(({ key }) => reading("config", body.seen && key)),
        ...(body.amends?.keys ?? []).map((key) => onKey("write", `_staged/${key}`)),
      ];
    case "reviewDecide":
      return body.changes.flatMap(({ key, value }) => {
        const staged = `_staged/${key}`;
        const change = value === null ? [onKey("delete", key)] : putsOf(key);
        return {
          withdrawn: [onKey("write", staged)],
          rejected: [onKey("delete", staged)],
          approved: [onKey("read", staged), onKey("delete", staged), onKey("read", key), ...change],
        }[body.state];
      });
    case "leaseGrant":
      return [{ verb: "write", kind: "lease", name: "" }];
    case "lockAcquire":
      return [body.name, ...(body.others ?? [])].map((name) => ({
        verb: "acquire",
        kind: "lock",
        name,
      }));
    case "jobPut":
    case "jobStart":
    case "jobFinish":
    case "lockRelease":
    case "lockProclaim":
    case "lockCancel":
      return [{ verb: "acquire", kind: "lock", name: body.name }];
    case "jobRetry":
    case "jobDelete":
    case "jobPause":
    case "jobResume":
    case "jobTrigger":
    case "jobCancel":
    case "lockBreak":
    case "lockAsk":
      return [{ verb: "break", kind: "lock", name: body.name }];
    case "leaseRevoke":
    case "leaseRenew":
      return [];
    case "historyCompact":
    case "historyPin":
    case "stateCheck":
    case "stateReport":
    case "memberHello":
    case "membershipAsk":
      return [{ verb: "manage", kind: "cluster", name: "" }];
    case "rolePut":
    case "roleDelete":
    case "principalPut":
    case "principalLimit":
    case "principalDelete":
    case "tokenCreate":
    case "tokenRevoke":
    case "identityBegin":
    case "identityRecover":
      return [{ verb: "manage", kind: "identity", name: "" }];
    default:
      throw new Error(`add the permissions of ${body.kind} to the model in naive-identity.ts`);
  }
}

function onKey(verb: Verb, name: string): Deed {
  return { verb, kind: "config", name };
}

function reading(kind: ResourceKind, name: string | null | undefined): readonly Deed[] {
  return typeof name === "string" ? [{ verb: "read", kind, name }] : [];
}

/** Setting a schema reveals the existing values. */
function putsOf(key: string): readonly Deed[] {
  const put: Deed = { verb: "write", kind: "config", name: key };
  const [, prefix] = /^_schemas\/(.*)$/s.exec(key) ?? [];
  return prefix === undefined
    ? [put]
    : [put, { verb: "read", kind: "config", name: prefix, toAll: true }];
}

/** Roles, principals and tokens. */
export class NaiveIdentity {
  roles: { name: string; grants: readonly Grant[] }[] = [];
  principals: { name: string; roles: readonly string[] }[] = [];
  tokens: Token[] = [];

  /** Why the caller is denied this command. A null caller is trusted. */
  denial(
    caller: PrincipalCaller | null,
    body: CommandBody,
    wallTimeMs: number,
  ): Denial | undefined {
    if (caller === null) return undefined;
    if (!this.isValid(caller, wallTimeMs)) return { kind: "unauthenticated" };
    const deed = deedsOf(body).find((one) => !this.may(caller, one));
    if (deed === undefined) return undefined;
    return { kind: "permissionDenied", verb: deed.verb, resource: deed.kind, name: deed.name };
  }

  isValid({ name, credential }: PrincipalCaller, wallTimeMs: number): boolean {
    const token = this.tokens.find(
      ({ id, principal }) =>
        credential.kind === "token" && id === credential.id && principal === name,
    );
    const isOpen =
      credential.kind !== "token" ||
      (token !== undefined && (token.expiresAtMs ?? Infinity) > wallTimeMs);
    return isOpen && this.principals.some((one) => one.name === name);
  }

  may(caller: PrincipalCaller | null, { verb, kind, name, toAll }: Deed): boolean {
    return (
      caller === null ||
      this.#grantsOf(caller).some(
        (one) =>
          one === "all" ||
          (one.kind === kind &&
            one.verbs.includes(verb) &&
            isFor(one, name) &&
            !(toAll === true && "exact" in one)),
      )
    );
  }

  /** Whether the caller has any permission on the name. */
  mayKnow(caller: PrincipalCaller | null, kind: ResourceKind, name: string): boolean {
    const verbs = ["read", "write", "delete", "acquire", "break", "manage", "override"] as const;
    return verbs.some((verb) => this.may(caller, { verb, kind, name }));
  }

  #hadAdmin = false;

  change(body: CommandBody, wallTimeMs: number): Outcome {
    const outcome = this.#change(body, wallTimeMs);
    this.#hadAdmin ||= this.principals.some(
      ({ name, roles }) =>
        roles.includes("admin") && this.tokens.some(({ principal }) => principal === name),
    );
    return outcome;
  }

  #change(body: CommandBody, wallTimeMs: number): Outcome {
    switch (body.kind) {
      case "rolePut": {
        if (body.name === "admin") return err({ kind: "roleFixed", role: "admin" });
        const created = !this.roles.some(({ name }) => name === body.name);
        this.roles = [
          ...this.roles.filter(({ name }) => name !== body.name),
          { name: body.name, grants: body.grants },
        ];
        return ok({ created });
      }
      case "roleDelete": {
        if (body.name === "admin") return err({ kind: "roleFixed", role: "admin" });
        if (!this.roles.some(({ name }) => name === body.name))
          return err({ kind: "roleNotFound", role: body.name });
        const users = this.principals
          .filter(({ roles }) => roles.includes(body.name))
          .map(({ name }) => name);
        const [principal] = users.sort();
        if (principal !== undefined) return err({ kind: "roleInUse", role: body.name, principal });
        this.roles = this.roles.filter(({ name }) => name !== body.name);
        return ok({ created: false });
      }
      case "principalPut": {
        const missing = body.roles.find(
          (role) => role !== "admin" && !this.roles.some(({ name }) => name === role),
        );
        if (missing !== undefined) return err({ kind: "roleNotFound", role: missing });
        const created = !this.principals.some(({ name }) => name === body.name);
        const after = [
          ...this.principals.filter(({ name }) => name !== body.name),
          { name: body.name, roles: body.roles },
        ];
        return this.#unlessLast(wallTimeMs, { principals: after, tokens: this.tokens }, created);
      }
      case "principalDelete": {
        const after = this.principals.filter(({ name }) => name !== body.name);
        if (after.length === this.principals.length)
          return err({ kind: "principalNotFound", principal: body.name });
        const tokens = this.tokens.filter(({ principal }) => principal !== body.name);
        return this.#unlessLast(wallTimeMs, { principals: after, tokens }, false);
      }
      case "tokenCreate": {
        if (!this.principals.some(({ name }) => name === body.principal))
          return err({ kind: "principalNotFound", principal: body.principal });
        if (this.tokens.some(({ id }) => id === body.id)) return ok({ created: false });
        this.tokens.push(body);
        return ok({ created: true });
      }
      case "tokenRevoke": {
        const tokens = this.tokens.filter(({ id }) => id !== body.id);
        if (tokens.length === this.tokens.length)
          return err({ kind: "tokenNotFound", tokenId: body.id });
        return this.#unlessLast(wallTimeMs, { principals: this.principals, tokens }, false);
      }
      case "identityBegin": {
        const isAdmin = (name: string) =>
          this.principals.some((one) => one.name === name && one.roles.includes("admin"));
        const valid = this.tokens.filter(
          (one) => (one.expiresAtMs ?? Infinity) > wallTimeMs && isAdmin(one.principal),
        );
        const [found] = valid.sort((a, b) => (a.id < b.id ? -1 : 1));
        if (found !== undefined) return ok({ id: found.id, label: found.label });
        if (this.#hadAdmin) return ok({ id: null, label: null });
        const { id, digest, label } = body;
        this.principals = [
          ...this.principals.filter(({ name }) => name !== "admin"),
          { name: "admin", roles: ["admin"] },
        ];
        const others = this.tokens.filter(({ principal }) => principal !== "admin");
        this.tokens = [...others, { id, principal: "admin", digest, expiresAtMs: null, label }];
        return ok({ id, label });
      }
      default:
        throw new Error(`${body.kind} does not change identity`);
    }
  }

  #unlessLast(
    wallTimeMs: number,
    after: Pick<NaiveIdentity, "principals" | "tokens">,
    created: boolean,
  ): Outcome {
    const admins = ({ principals, tokens }: Pick<NaiveIdentity, "principals" | "tokens">) =>
      tokens.filter(
        ({ principal, expiresAtMs }) =>
          (expiresAtMs ?? Infinity) > wallTimeMs &&
          principals.some(({ name, roles }) => name === principal && roles.includes("admin")),
      ).length;
    if (admins(this) > 0 && admins(after) === 0) return err({ kind: "lastAdmin" });
    Object.assign(this, after);
    return ok({ created });
  }

  #grantsOf(caller: PrincipalCaller): readonly (Grant | "all")[] {
    const roles = this.principals.find(({ name }) => name === caller.name)?.roles ?? [];
    return roles.flatMap((role): readonly (Grant | "all")[] =>
      role === "admin" ? ["all"] : (this.roles.find(({ name }) => name === role)?.grants ?? []),
    );
  }
}

function isFor(grant: Grant, name: string): boolean {
  return "exact" in grant ? grant.exact === name : name.startsWith(grant.prefix);
}
