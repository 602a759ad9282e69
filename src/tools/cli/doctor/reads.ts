/** Tries a linearizable read on each member. A ready node may still be too slow to serve one. */
import { toBaseUrl } from "../../../../openapi/client/options.ts";
import type { Finding } from "../../shared/doctor/finding.ts";
import { isReady } from "../../shared/doctor/readiness.ts";
import type { ClusterView, MemberView } from "../../shared/doctor/view.ts";
import { type Connection, openClient } from "../cluster/connection.ts";

/** Leaves out the members that are unreachable, not ready or behind, which have other findings. */
export async function readFindings(
  { members }: ClusterView,
  connection: Connection,
  timeoutMs: number,
): Promise<readonly Finding[]> {
  const check = async ({ id, apiUrl }: MemberView): Promise<readonly Finding[]> => {
    const failure = await readFailure(apiUrl, connection, timeoutMs);
    if (failure === undefined) return [];
    if (failure === "rate_limited")
      return [
        {
          level: "ok",
          what: `reads on ${id} were not checked: you have reached your rate limit`,
          help: "",
        },
      ];
    return [
      {
        level: "warning",
        what: `${id} cannot serve a linearizable read (${failure})`,
        help: "check its links to the other nodes; see docs/operations/troubleshooting.md#reads-time-out",
      },
    ];
  };
  const ready = members.filter(
    ({ own, isProxied, behind }) => own && !isProxied && isReady(own) && behind === undefined,
  );
  return (await Promise.all(ready.map(check))).flat();
}

async function readFailure(
  url: string,
  connection: Connection,
  timeoutMs: number,
): Promise<string | undefined> {
  const withCredentials =
    connection.privateEndpoints?.find((one) => toBaseUrl(one) === toBaseUrl(url)) ?? url;
  const client = openClient(
    { ...connection, endpoints: [url], privateEndpoints: [withCredentials] },
    { requestTimeoutMs: timeoutMs, retry: { attemptsMax: 1 } },
  );
  if (!client.ok) return client.error;
  try {
    // This read is linearizable, and needs no permission.
    const read = await client.value.identity.whoami();
    return read.ok ? undefined : read.error.code;
  } finally {
    await client.value.close();
  }
}
