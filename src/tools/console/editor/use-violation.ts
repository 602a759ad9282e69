// Apart from the value field, so that a view can use it without loading the code editor.
import { useEffect, useState } from "preact/hooks";
import { client } from "../cluster.ts";

/**
 * Has the node validate `body` once typing pauses. A validator in the page would need `eval`, and
 * could disagree.
 */
export function useViolation(
  name: string,
  body: string | undefined,
  contentType: string,
): string | undefined {
  const [violation, setViolation] = useState<string>();
  useEffect(() => {
    if (name === "" || body === undefined) return setViolation(undefined);
    const ended = new AbortController();
    const { signal } = ended;
    const timer = setTimeout(async () => {
      const checked = await client.config.check(name, new TextEncoder().encode(body), {
        contentType,
        signal,
      });
      if (!signal.aborted)
        setViolation(
          !checked.ok && checked.error.code === "schema_violation"
            ? checked.error.detail
            : undefined,
        );
    }, 300);
    return () => {
      clearTimeout(timer);
      ended.abort();
    };
  }, [name, body, contentType]);
  return violation;
}
