import { batch, effect, signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useId } from "preact/hooks";
import type { Self } from "../../../../openapi/generated/types.ts";
import {
  allPermissions,
  nameOfScope,
  type Permissions,
  type ResourceKind,
  type Scope,
  type Verb,
} from "../../../core/machine/caller.ts";
import {
  covers,
  mayUseLease,
  mayUseSome,
  readable,
} from "../../../core/machine/identity/authorize.ts";
import { isReserved } from "../../../core/machine/rule-keys.ts";
import { readJson } from "../cluster.ts";
import type { ViewName } from "../routing.ts";
import { needsSignIn } from "../session.ts";
import { denialOfView } from "./access.ts";

/**
 * One action on a key or lock (`name`), on a `prefix`, or on every resource of the kind. The
 * default kind is `config`.
 */
export type Need = {
  readonly kind?: ResourceKind;
  readonly verb: Verb;
  readonly name?: string;
  readonly prefix?: string;
};

/** The caller's identity and grants. Undefined until the node has responded. */
export const self = signal<Self | undefined>(undefined);

/** False from the rejection of a token until `self` has been read with the next one. */
export const isIdentified = signal(true);
effect(() => {
  if (needsSignIn.value) isIdentified.value = false;
});

/** Reads `self` again, and returns whether it could. Call it after a change to roles or principals. */
export async function refreshSelf(): Promise<boolean> {
  const found = await readJson<Self>("/v1/identity/self");
  if (found === undefined) return false;
  batch(() => {
    // An equal value would render every view again.
    if (JSON.stringify(found) !== JSON.stringify(self.peek())) self.value = found;
    isIdentified.value = !needsSignIn.peek();
  });
  return true;
}

/**
 * Names the first of `needs` that the caller lacks, by the server's own rules. The node still
 * checks every request itself.
 */
export function useDenial(needs: readonly Need[]): string | undefined {
  const permissions = granted();
  const lacked = needs.find(
    ({ kind = "config", verb, name, prefix }) =>
      !covers(permissions, { kind, verb, ...scopeOf(name, prefix) }),
  );
  return lacked && denialOf(lacked);
}

/**
 * For a list or a form that works with any key under `prefix`: denies only if the caller may use
 * none of them.
 */
export function usePartialDenial(verb: Verb, prefix: string): string | undefined {
  return mayUseSome(granted(), verb, prefix)
    ? undefined
    : `You need ${verb} permission ${prefix === "" ? "on a key" : `under ${prefix}`}.`;
}

/**
 * Whether the caller may read anything of this kind under `prefix`. Check it before polling,
 * because the node logs every denied request.
 */
export function mayRead(kind: ResourceKind, prefix = ""): boolean {
  return readable(granted(), { kind, prefix }).ok;
}

/** Why the caller can see nothing in a view. */
export function viewDenial(view: ViewName): string | undefined {
  return denialOfView(granted(), view);
}

/** The deepest folder that holds every key that the caller may read, apart from system keys. */
export function homeFolder(): string {
  const scopes = readable(granted(), { kind: "config", prefix: "" });
  const names = (scopes.ok ? scopes.value.map(nameOfScope) : []).filter(
    (name) => !isReserved(name),
  );
  let [shared = ""] = names;
  while (!names.every((name) => name.startsWith(shared))) shared = shared.slice(0, -1);
  return shared.slice(0, shared.lastIndexOf("/") + 1);
}

/** Says why the caller may not revoke a lease of `principal`. */
export function useLeaseDenial(principal: string | null): string | undefined {
  return mayUseLease(granted(), { principal })
    ? undefined
    : denialOf({ kind: "lease", verb: "manage" });
}

/** The caller's permissions, in the form that the server's rules take. */
export function granted(): Permissions {
  if (self.value === undefined) return allPermissions;
  const { principal, grants } = self.value;
  return {
    principal,
    grants: grants.map(({ kind, verbs, exact, prefix }) => ({
      kind,
      verbs,
      ...scopeOf(exact, prefix),
    })),
  };
}

function scopeOf(exact: string | undefined, prefix = ""): Scope {
  return exact === undefined ? { prefix } : { exact };
}

const resources: Readonly<Record<ResourceKind, string>> = {
  config: "all keys",
  lock: "all locks",
  lease: "leases",
  cluster: "the cluster",
  identity: "identity",
  audit: "the audit log",
};

function denialOf({ kind = "config", verb, name, prefix = "" }: Need): string {
  const whole = prefix === "" ? resources[kind] : `${resources[kind]} under ${prefix}`;
  return `You need ${verb} permission on ${name === undefined ? whole : kind === "lock" ? `the lock ${name}` : name}.`;
}

/**
 * A button that a `denial` disables. The reason is visible text, because a tooltip needs a mouse.
 */
export function Action(props: {
  readonly denial: string | undefined;
  readonly isPrimary?: boolean;
  /** Looks like a link, for a table row. */
  readonly isPlain?: boolean;
  /** The accessible name, if the text does not say what the button acts on. */
  readonly label?: string;
  /** The id of a `Denial` that gives the reason once for several buttons. */
  readonly reasonId?: string;
  readonly onClick: () => void;
  readonly children: ComponentChildren;
}) {
  const { denial, isPrimary, isPlain, label, reasonId, onClick, children } = props;
  const ownId = useId();
  return (
    <>
      <button
        type="button"
        class={isPrimary ? "primary" : isPlain ? "plain" : ""}
        disabled={denial !== undefined}
        aria-label={label}
        aria-describedby={denial && (reasonId ?? ownId)}
        title={denial}
        onClick={onClick}
      >
        {children}
      </button>
      {reasonId === undefined && <Denial id={ownId} text={denial} />}
    </>
  );
}

export function Denial({ id, text }: { readonly id: string; readonly text: string | undefined }) {
  return text === undefined ? null : (
    <span class="soft denial" id={id}>
      {text}
    </span>
  );
}
