import type { ComponentType } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Loading } from "./labels.tsx";

/** Returns a component whose code is fetched when it is first rendered. */
export function lazy<Props extends object>(
  load: () => Promise<ComponentType<Props>>,
): ComponentType<Props> {
  let Loaded: ComponentType<Props> | undefined;
  return (props) => {
    const [state, setState] = useState<"loading" | "loaded" | "failed">("loading");
    useEffect(() => {
      if (state !== "loading") return;
      load().then(
        (component) => {
          Loaded = component;
          setState("loaded");
        },
        () => setState("failed"),
      );
    }, [state]);
    if (Loaded !== undefined) return <Loaded {...props} />;
    return state === "failed" ? (
      <p class="problem" role="alert">
        Cannot load this part of the console.{" "}
        <button type="button" onClick={() => setState("loading")}>
          Try again
        </button>
      </p>
    ) : (
      <Loading />
    );
  };
}
