import type { ComponentType, FunctionComponent } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Loading } from "./labels.tsx";

export type Lazy<Props = object> = FunctionComponent<Props> & {
  /** Fetches the code ahead of the first render. After a failure, that render tries again. */
  readonly preload: () => Promise<boolean>;
};

/** Returns a component whose code is fetched when it is first rendered. */
export function lazy<Props extends object>(load: () => Promise<ComponentType<Props>>): Lazy<Props> {
  let Loaded: ComponentType<Props> | undefined;
  const preload = () =>
    load().then(
      (component) => {
        Loaded = component;
        return true;
      },
      () => false,
    );
  const Part: FunctionComponent<Props> = (props) => {
    const [state, setState] = useState<"loading" | "loaded" | "failed">("loading");
    useEffect(() => {
      if (state === "loading")
        void preload().then((isLoaded) => setState(isLoaded ? "loaded" : "failed"));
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
  return Object.assign(Part, { preload });
}
