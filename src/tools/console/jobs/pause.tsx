import type { JobPause } from "../../../../openapi/client/index.ts";
import { Ago } from "../design/labels.tsx";
import { Person } from "../design/person.tsx";
import { Text } from "../design/text.tsx";
import { linkTo } from "../routing.ts";

/** Who paused a job, when and why. */
export function Pause({ pause: { by, pausedAt, reason } }: { readonly pause: JobPause }) {
  return (
    <span>
      Paused by <Person author={by} /> <Ago time={pausedAt} />
      {reason ? <Text text={`: ${reason}`} /> : "."}
    </span>
  );
}

/** For the overview, because no alert reminds an operator of a pause. */
export function PausedJobRow({ name, pause }: { readonly name: string; readonly pause: JobPause }) {
  return (
    <li>
      <a class="key-link" href={linkTo("jobs", name)}>
        <Text text={name} />
      </a>
      <span class="remark">
        <Pause pause={pause} />
      </span>
    </li>
  );
}
