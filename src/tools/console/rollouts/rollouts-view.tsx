import { useRef, useState } from "preact/hooks";
import { covers } from "../../../core/machine/identity/authorize.ts";
import { useFollowed } from "../design/hooks.ts";
import { Loading, ResultNotice } from "../design/labels.tsx";
import { lazy } from "../design/lazy.tsx";
import { Denial, granted, usePartialDenial } from "../design/permitted.tsx";
import { KeyLink } from "../keys/key-link.tsx";
import { Empty, EquivalentCommands, Problem } from "../parts.tsx";
import { currentUrl, goTo, linkTo } from "../routing.ts";
import { quoted } from "../words.ts";
import { RolloutCard } from "./rollout-card.tsx";
import { followRollouts, type Question, type Rollouts } from "./running.tsx";

const RolloutDialog = lazy(async () => (await import("./rollout-dialog.tsx")).RolloutDialog);
const StartForm = lazy(async () => (await import("./start-form.tsx")).StartForm);

export function RolloutsView() {
  const prefix = currentUrl.value.what;
  const [isStarting, setStarting] = useState(false);
  const [question, setQuestion] = useState<Question>();
  const [result, setResult] = useState<{ readonly text: string }>();
  const { state, problem } = useFollowed<Rollouts>(
    (show, signal) => followRollouts(prefix, show, signal),
    prefix,
  );
  const denial = usePartialDenial("write", prefix);
  const seesAll = covers(granted(), { kind: "config", verb: "read", prefix });
  const opener = useRef<HTMLButtonElement>(null);
  const finish = (text: string | undefined) => {
    if (text === undefined) opener.current?.focus();
    setStarting(false);
    setResult(text === undefined ? undefined : { text });
  };
  return (
    <section>
      <header class="titled">
        <div>
          <h1>Rollouts</h1>
          <p class="soft">
            A rollout gives a key's new value to some clients first, and to more in each step.
          </p>
        </div>

        <button
          type="button"
          class={isStarting ? "" : "primary"}
          ref={opener}
          disabled={denial !== undefined}
          aria-describedby={denial && "start-denial"}
          aria-expanded={isStarting}
          onClick={() => setStarting(true)}
        >
          Start a rollout
        </button>
        <Denial id="start-denial" text={denial && `You cannot start a rollout. ${denial}`} />
      </header>
      {isStarting && <StartForm name={prefix} isFixed={false} onDone={finish} key={prefix} />}
      <form
        class="toolbar"
        onSubmit={(event) => {
          event.preventDefault();
          goTo("rollouts", String(new FormData(event.currentTarget).get("prefix")));
        }}
      >
        <label class="field">
          Prefix
          <input
            id="search"
            name="prefix"
            placeholder="Any prefix"
            spellcheck={false}
            defaultValue={prefix}
            key={prefix}
          />
        </label>
        <button type="submit">Filter</button>
      </form>
      {result !== undefined && <ResultNotice result={result}>{result.text}</ResultNotice>}
      <Problem text={problem} />
      {state?.running.map((item) => (
        <RolloutCard item={item} showsKey onAsk={setQuestion} key={item.key} />
      ))}
      {question !== undefined && (
        <RolloutDialog
          question={question}
          latest={state?.running.find(({ key }) => key === question.item.key)}
          onDone={(text) => {
            setQuestion(undefined);
            setResult({ text });
          }}
          onCancel={() => setQuestion(undefined)}
        />
      )}
      {!state?.isComplete && problem === undefined && <Loading />}
      {state?.isComplete && state.running.length === 0 && problem === undefined && (
        <Empty>No rollouts are in progress{seesAll ? "" : " on the keys that you may read"}.</Empty>
      )}
      <div class="ended-rollouts" role="log" aria-label="Rollouts that just ended">
        {state?.ended.map(({ key, revision, how }) => (
          <p class="note" key={`${revision} ${key}`}>
            The rollout of <KeyLink name={key} /> was {how}.
          </p>
        ))}
      </div>
      <p class="note">
        <a href={linkTo("activity", prefix, { kind: "rollouts" })}>See past rollouts in Activity</a>
      </p>
      <EquivalentCommands
        title="Do the same with"
        commands={[
          { name: "keyhold", text: `keyhold rollout ls ${prefix && quoted(prefix)}`.trim() },
        ]}
      />
    </section>
  );
}
