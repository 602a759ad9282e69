import type { ConfigItem } from "../../../../openapi/client/index.ts";
import { Person } from "../design/person.tsx";
import { Text } from "../design/text.tsx";
import { linkTo } from "../routing.ts";

type Review = NonNullable<ConfigItem["review"]>;

/** Who proposed a change and who decided it, each with their comment. */
export function ChangeRequestByline(props: {
  readonly review: Pick<Review, "proposer" | "comment" | "decidedBy" | "reason"> & {
    readonly state: string;
    /** Adds a link to the request's page. */
    readonly id?: number;
  };
}) {
  const { id, state, proposer, comment, decidedBy, reason } = props.review;
  const step = (verb: string, name: string | null, text: string | null) => (
    <span>
      <span class="soft">{name === null ? verb : `${verb} by`}</span>{" "}
      <strong>{name !== null && <Person author={name} />}</strong>
      {text && <Text text={`: ${text}`} />}{" "}
    </span>
  );
  return (
    <>
      {step(state === "amended" ? state : "proposed", proposer, comment)}
      {state !== "proposed" && state !== "amended" && step(state, decidedBy, reason)}
      {id !== undefined && <a href={linkTo("review", "", { id: String(id) })}>request {id}</a>}
    </>
  );
}
