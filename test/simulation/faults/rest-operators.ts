/** Operator requests over the REST API. Any node accepts them and forwards them to the leader. */
import { assert } from "../../../src/core/base/assert.ts";
import type { MembershipChange, NodeId } from "../../../src/core/raft/types.ts";
import type { Report } from "../checks/finding.ts";
import { codeOf, type RestResponse } from "../clients/rest-codec.ts";
import { messageOf } from "../world/node-world.ts";
import type { SimNode } from "../world/sim-node.ts";

/**
 * Receives "made", "unchanged", "transferred", "refused", or an error code, which mostly means that
 * the outcome is unknown.
 */
type OnOutcome = (ended: string) => void;

type Call = { readonly method: string; readonly path: string; readonly body: object | null };

/** Requests a membership change through `node`. `done` is not called if the node crashes first. */
export function requestChange(
  node: SimNode,
  change: MembershipChange,
  report: Report,
  done: OnOutcome,
): void {
  send(node, changeCall(change), report, (response) => {
    if (response.status >= 300) done(outcomeOf(response));
    else {
      const { changed } = response.body;
      assert(
        typeof changed === "boolean",
        `a change was answered ${JSON.stringify(response.body)}`,
      );
      done(changed ? "made" : "unchanged");
    }
  });
}

/** Requests a leadership transfer to `to`, or to any node if null. */
export function requestTransfer(
  node: SimNode,
  to: NodeId | null,
  report: Report,
  done: OnOutcome,
): void {
  const call = { method: "POST", path: "/v1/cluster/transfer", body: to === null ? {} : { to } };
  send(node, call, report, (response) =>
    done(response.status === 200 ? "transferred" : outcomeOf(response)),
  );
}

function changeCall(change: MembershipChange): Call {
  const members = "/v1/cluster/members";
  const query = change.kind !== "addLearner" && change.force === true ? "?force=true" : "";
  switch (change.kind) {
    case "addLearner":
      return { method: "POST", path: members, body: { id: change.id, ...change.address } };
    case "update":
      return { method: "PATCH", path: `${members}/${change.id}${query}`, body: change.address };
    case "promote":
      return { method: "POST", path: `${members}/${change.id}/promote${query}`, body: null };
    case "remove":
      return { method: "DELETE", path: `${members}/${change.id}${query}`, body: null };
    case "replace":
      return {
        method: "POST",
        path: `${members}/${change.id}/replace${query}`,
        body: { by: change.by },
      };
  }
}

/** A 4xx status is a rejection by the leader. For a 5xx status, the outcome is the error code. */
function outcomeOf(response: RestResponse): string {
  const code = codeOf(response);
  return response.status >= 500 ? code : "refused";
}

function send(
  node: SimNode,
  { method, path, body }: Call,
  report: Report,
  done: (response: RestResponse) => void,
): void {
  const { process, id } = node;
  if (process === null) return;
  const sent =
    body === null
      ? {}
      : { body: JSON.stringify(body), headers: { "content-type": "application/json" } };
  process.api.fetch(new Request(`http://${id}:2${path}`, { method, ...sent })).then(
    async (response) => {
      try {
        const text = await response.text();
        done({
          status: response.status,
          headers: response.headers,
          body: JSON.parse(text) as RestResponse["body"],
        });
      } catch (error) {
        report("what the wire says", `${id} to ${method} ${path}: ${messageOf(error)}`);
      }
    },
    // The process has exited, and the outcome is unknown.
    () => undefined,
  );
}
