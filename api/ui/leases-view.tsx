/** Shows the leases and the keys and locks attached to each. */
import type { Lease } from "../../openapi/client/index.ts";
import { base, client } from "./cluster.ts";
import { type Received, Remaining, usePolled } from "./countdown.tsx";
import { Empty, Ways } from "./parts.tsx";
import { linkTo } from "./place.ts";
import { count } from "./words.ts";

const leasesMax = 500;
/** Attachments listed per lease. The rest are only counted. */
const holdingsShown = 4;

export function LeasesView() {
  const heard = usePolled(async () => {
    const page = await client.leases.list({ limit: leasesMax });
    return page.ok ? page.value : undefined;
  }, "");
  const leases = heard?.value.items ?? [];
  return (
    <section>
      <header class="view-head">
        <h1>Leases</h1>
      </header>
      {heard !== undefined && leases.length === 0 ? (
        <Empty command="keyhold lease grant --ttl 1m">
          No leases. When a lease expires, its keys are deleted and its locks are released. Grant one:
        </Empty>
      ) : (
        <div class="scroll">
          <table>
            <thead>
              <tr>
                <th scope="col">Lease</th>
                <th scope="col">Owner</th>
                <th scope="col">Expires in</th>
                <th scope="col">Attached</th>
              </tr>
            </thead>
            <tbody>
              {heard !== undefined && leases.map((lease) => <LeaseRow lease={lease} heard={heard} key={lease.leaseId} />)}
            </tbody>
          </table>
          {heard !== undefined && heard.value.cursor !== null && (
            <p class="soft note">Showing the oldest {count(leasesMax)} leases.</p>
          )}
        </div>
      )}
      <Ways
        title="Do the same with"
        ways={[
          { name: "keyhold", text: "keyhold lease ls" },
          { name: "curl", text: `curl ${base}/v1/leases` },
          { name: "SDK", text: "const page = await client.leases.list();" },
        ]}
      />
    </section>
  );
}

function LeaseRow({ lease, heard }: { readonly lease: Lease; readonly heard: Received<unknown> }) {
  const { leaseId, owner, ttlMs, remainingMs, holdings } = lease;
  return (
    <tr>
      <th scope="row">{leaseId}</th>
      <td data-label="Owner">{owner ?? <span class="soft">unnamed</span>}</td>
      <td data-label="Expires in">
        <Remaining remainingMs={remainingMs} ttlMs={ttlMs} heardAtMs={heard.atMs} />
      </td>
      <td data-label="Attached">
        {holdings.length === 0 && <span class="soft">none</span>}
        {holdings.slice(0, holdingsShown).map((holding) =>
          holding.kind === "config" ? (
            <a class="held" href={linkTo("config", holding.key)} key={holding.key}>
              {holding.key}
            </a>
          ) : (
            <span class="held" key={holding.name}>
              {holding.kind === "lock" ? "lock" : "queued for"} {holding.name}
            </span>
          ),
        )}
        {holdings.length > holdingsShown && <span class="soft">and {count(holdings.length - holdingsShown)} more</span>}
      </td>
    </tr>
  );
}
