import { client } from "../cluster.ts";
import { usePolled } from "../countdown.tsx";
import { linkTo } from "../routing.ts";

/** Says what a break does if the hold with `fence` is the run of a job. */
export function RerunNotice({ name, fence }: { readonly name: string; readonly fence: number }) {
  const read = usePolled(() => client.jobs.get(name), name, 5_000)?.value;
  const run = read?.ok ? read.value.runs.find((one) => one.fence === fence) : undefined;
  if (run === undefined) return null;
  return (
    <p class="notice caution" role="status">
      <span>
        This hold is a run of a job. A break interrupts it, and the next run does not wait for it to
        stop. If the job has <code>rerun</code> or <code>retry</code> and an attempt is left, its
        tick starts again. Otherwise the job counts as failing. To stop it,{" "}
        <a href={linkTo("jobs", name)}>cancel the run</a> instead.
      </span>
    </p>
  );
}
