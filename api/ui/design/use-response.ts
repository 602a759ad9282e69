import { useEffect, useState } from "preact/hooks";

/** Fetches once for each `subject`. Returns undefined until the response for the current subject has arrived. */
export function useResponse<Value>(read: () => Promise<Value>, subject: string): Value | undefined {
  const [response, setResponse] = useState<{ readonly subject: string; readonly value: Value }>();
  useEffect(() => {
    let isWanted = true;
    void read().then((value) => isWanted && setResponse({ subject, value }));
    return () => {
      isWanted = false;
    };
  }, [subject]);
  return response?.subject === subject ? response.value : undefined;
}
