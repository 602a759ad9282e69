import { useRef, useState } from "preact/hooks";
import { client } from "../cluster.ts";
import { lazy } from "../design/lazy.tsx";
import { Action } from "../design/permitted.tsx";
import { ResultNotice } from "../design/result-notice.tsx";
import { useResponse } from "../design/use-response.ts";
import { RolloutCard } from "./rollout-card.tsx";
import { isRunning } from "./running.ts";
import { useStartDenial } from "./start-denial.ts";

const StartForm = lazy(async () => (await import("./start-form.tsx")).StartForm);

/** The rollout section of a key's page. Reloads when the key's `revision` changes. */
export function KeyRollout(props: {
  readonly name: string;
  readonly revision: number;
  readonly isEditing: boolean;
  readonly onWritten: () => void;
}) {
  const { name, revision, isEditing, onWritten } = props;
  const [isStarting, setStarting] = useState(false);
  const [result, setResult] = useState<{ readonly text: string }>();
  const section = useRef<HTMLDivElement>(null);
  const denial = useStartDenial(name);
  const read = useResponse(() => client.config.get(name), String(revision));
  // The card stays while the next version loads, so that an open confirmation does not vanish.
  const latest = useRef(read);
  latest.current = read ?? latest.current;
  if (!latest.current?.ok) return null;
  const item = latest.current.value;
  if (isEditing) return isRunning(item) ? <p class="notice caution">Saving cancels the rollout that is in progress.</p> : null;
  const finish = (text: string | undefined) => {
    setStarting(false);
    setResult(text === undefined ? undefined : { text });
    // The button that opened the form is back after the next render.
    if (text === undefined) setTimeout(() => section.current?.querySelector("button")?.focus());
    else onWritten();
  };
  return (
    <div class="key-section" ref={section}>
      {result !== undefined && <ResultNotice result={result}>{result.text}</ResultNotice>}
      {isStarting ? (
        <StartForm name={name} isFixed onDone={finish} />
      ) : isRunning(item) ? (
        <RolloutCard item={item} showsKey={false} onEnded={finish} />
      ) : (
        <section aria-label="Rollout">
          <h2>Rollout</h2>
          <div class="actions">
            <Action denial={denial} onClick={() => setStarting(true)}>
              Start a rollout
            </Action>
            {denial === undefined && <span class="soft denial">Give a new value to some clients first.</span>}
          </div>
        </section>
      )}
    </div>
  );
}
