import { useRef, useState } from "preact/hooks";
import type { ConfigItem } from "../../../../openapi/client/index.ts";
import { ResultNotice } from "../design/labels.tsx";
import { lazy } from "../design/lazy.tsx";
import { Action } from "../design/permitted.tsx";
import { useStartRoute } from "./routes.ts";
import { isRunning, type Question } from "./running.tsx";

const RolloutCard = lazy(async () => (await import("./rollout-card.tsx")).RolloutCard);
const RolloutDialog = lazy(async () => (await import("./rollout-dialog.tsx")).RolloutDialog);
const StartForm = lazy(async () => (await import("./start-form.tsx")).StartForm);

/** The rollout section of a key's page. */
export function KeyRollout(props: {
  readonly item: ConfigItem;
  readonly isEditing: boolean;
  readonly onWritten: () => void;
}) {
  const { item, isEditing, onWritten } = props;
  const name = item.key;
  const [isStarting, setStarting] = useState(false);
  const [question, setQuestion] = useState<Question>();
  const [result, setResult] = useState<{ readonly text: string }>();
  const section = useRef<HTMLDivElement>(null);
  const { whyChangeRequest, ...route } = useStartRoute(name);
  const denial = route.overrideField ? undefined : route.denial;
  if (isEditing && !isStarting) return null;
  const finish = (text: string | undefined) => {
    setStarting(false);
    setQuestion(undefined);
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
        <RolloutCard item={item} showsKey={false} onAsk={setQuestion} />
      ) : (
        <section aria-label="Rollout">
          <h2>Rollout</h2>
          <div class="actions">
            <Action denial={denial} onClick={() => setStarting(true)}>
              {whyChangeRequest === undefined ? "Start a rollout" : "Propose a rollout"}
            </Action>
            {denial === undefined && (
              <span class="soft denial">Give a new value to some clients first.</span>
            )}
          </div>
        </section>
      )}
      {question !== undefined && (
        <RolloutDialog
          question={question}
          latest={isRunning(item) ? item : undefined}
          onDone={finish}
          onCancel={() => setQuestion(undefined)}
        />
      )}
    </div>
  );
}
