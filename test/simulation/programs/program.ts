/** Random small programs of SDK calls. */
import type { RandomStream } from "../world/random.ts";

export type Step =
  { readonly kind: "sleep"; readonly forMs: number } | { readonly kind: "update" } | Block;

/** A call that runs `body` under its locks. */
export type Block = {
  readonly kind: "using" | "shared" | "usingSeveral" | "acquireAll" | "lead" | "job";
  readonly names: readonly string[];
  readonly abortAfterMs: number | undefined;
  /** Whether the body stops at its signal. Otherwise it never looks at it. */
  readonly isAttentive: boolean;
  readonly body: readonly Step[];
};

/**
 * Locks are nested only in the order of `locks`, so the programs have no deadlock of their own.
 * That need not be the order of their names, in which the SDK takes several locks.
 */
export function drawProgram(random: RandomStream, locks: readonly string[], name: string): Block {
  const block = (kind: Block["kind"], names: readonly string[], body: readonly Step[]): Block => ({
    kind,
    names,
    abortAfterMs: random.chance(0.2) ? Math.round(random.magnitude(1, 4000)) : undefined,
    isAttentive: random.chance(0.5),
    body,
  });
  const steps = (free: readonly string[], lockChance: number): Step[] =>
    Array.from({ length: random.integer(1, 3) }, () => {
      if (free.length > 0 && random.chance(lockChance)) return locking(free);
      if (random.chance(0.3)) return { kind: "update" };
      return { kind: "sleep", forMs: Math.round(random.magnitude(5, 500)) };
    });
  const locking = (free: readonly string[]): Block => {
    const kind = random.pick(["using", "shared", "usingSeveral", "acquireAll"] as const);
    const count = kind === "using" || kind === "shared" ? 1 : random.integer(2, 3);
    const names = random.sample(free, Math.min(count, free.length));
    const last = Math.max(...names.map((one) => free.indexOf(one)));
    return block(kind, names, steps(free.slice(last + 1), 0.3));
  };

  const job = () => block("job", [`jobs/${name}`], steps(locks, 0.8));
  if (random.chance(0.3)) return job();
  if (random.chance(0.7)) return locking(locks);
  return block("lead", ["leader"], random.chance(0.3) ? [job()] : steps(locks, 0.6));
}
