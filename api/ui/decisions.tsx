/**
 * Controls for a key's pending rollout or staged change. Each action names the displayed version,
 * so it never applies to a version that the user has not seen.
 */
import { useEffect, useState } from "preact/hooks";
import type { Rollout } from "../../openapi/client/index.ts";
import { jsonAsWritten } from "../../src/base/exact-json.ts";
import { client } from "./cluster.ts";
import { Problem } from "./parts.tsx";
import { goTo } from "./place.ts";

type Shown = { readonly name: string; readonly revision: number };

const stagedRoot = "_staged/";

/** Renders nothing for most keys. */
export function Decisions(shown: Shown) {
  return shown.name.startsWith(stagedRoot) ? <Staged {...shown} /> : <RolloutOf {...shown} key={shown.revision} />;
}

function RolloutOf({ name, revision }: Shown) {
  const [rollout, setRollout] = useState<Rollout>();
  const [problem, setProblem] = useState<string>();
  useEffect(() => {
    void client.config
      .get(name)
      .then((read) => setRollout(read.ok && read.value.modRevision === revision ? read.value.rollout : undefined));
  }, [name, revision]);
  if (rollout === undefined) return null;
  const end = async (how: "promote" | "abort") => {
    const ended = await client.config.rollouts[how](name, { expect: { revision } });
    setProblem(ended.ok ? undefined : ended.error.detail);
  };
  const { percent, step, steps, healthKey } = rollout;
  const labels = Object.entries(rollout.labels).map((label) => label.join("="));
  return (
    <section aria-label="Rollout">
      <p>
        Rollout step {step + 1} of {steps.length}: {percent} % of all clients
        {labels.length > 0 && `, and clients labelled ${labels.join(" and ")},`} use this value
        {healthKey !== null && `, as long as ${healthKey} is true`}.
      </p>
      <pre class="value">{jsonAsWritten.stringify(rollout.value, undefined, 2)}</pre>
      <div class="actions">
        <button type="button" onClick={() => void end("promote")}>
          Promote
        </button>
        <button type="button" onClick={() => void end("abort")}>
          Abort
        </button>
      </div>
      <Problem text={problem} />
    </section>
  );
}

function Staged({ name, revision }: Shown) {
  const [problem, setProblem] = useState<string>();
  const key = name.slice(stagedRoot.length);
  const approve = async () => {
    const approved = await client.config.staged.approve(key, { revision });
    if (approved.ok) goTo("config", key);
    else setProblem(approved.error.detail);
  };
  return (
    <section aria-label="Staged change">
      <p>
        This change to <code>{key}</code> needs approval from a principal other than its author. Delete it to reject it.
      </p>
      <button type="button" onClick={() => void approve()}>
        Approve
      </button>
      <Problem text={problem} />
    </section>
  );
}
