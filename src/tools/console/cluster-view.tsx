/** Shows the cluster's health, its members, doctor's findings, and this node's activity. */

import { useEffect } from "preact/hooks";
import { viewFrom } from "../shared/doctor/view.ts";
import { Doctor } from "./admin/doctor.tsx";
import { Members } from "./admin/members.tsx";
import { base, followRates, history, nodes, nodesStaleSinceMs } from "./cluster.ts";
import { Loading } from "./design/labels.tsx";
import { isUnreachable, leaderOf, type NodeView, unknownHealth } from "./health.ts";
import { healthOf } from "./health-advice.ts";
import { EquivalentCommands } from "./parts.tsx";
import { token } from "./session.ts";
import { Sparkline } from "./sparkline.tsx";
import { moment } from "./words.ts";

export function ClusterView() {
  const staleSinceMs = nodesStaleSinceMs.value;
  const isCurrent = staleSinceMs === undefined;
  const { tone, headline, advice } = isCurrent ? healthOf(nodes.value) : unknownHealth;
  const rates = history.value;
  const statuses = nodes.value.flatMap(({ status }) => status ?? []);
  const limits = new Map(nodes.value.map(({ apiUrl, limit }) => [apiUrl, limit]));
  const confirmedId = nodes.value.find(({ isConfirmed }) => isConfirmed)?.id ?? null;
  const view = statuses[0] && viewFrom(statuses[0], statuses, { limits, confirmedId });
  useEffect(followRates, []);
  if (nodes.value.length === 0) return <Loading />;
  return (
    <>
      <section class={`health ${tone}`}>
        {isCurrent && <Picture nodes={nodes.value} />}
        <div>
          <h1 data-testid="headline">{headline}</h1>
          <p>{advice}</p>
        </div>
      </section>
      {/* The members stay, because one of their dialogs may be open. */}
      <div style={{ filter: isCurrent ? "none" : "grayscale(1)" }}>
        {!isCurrent && <p class="note">The members are shown as of {moment(staleSinceMs)}.</p>}
        {view && <Members view={view} />}
      </div>
      {view && isCurrent && <Doctor view={view} />}
      <h2 class="metrics-title">Metrics of the node that serves this page</h2>
      <div class="sparklines">
        <Sparkline name="Changes" unit="/s" values={rates.map((rate) => rate.changesPerSecond)} />
        <Sparkline name="Write latency" unit="ms" values={rates.map((rate) => rate.writeMs)} />
        <Sparkline name="Disk sync latency" unit="ms" values={rates.map((rate) => rate.diskMs)} />
        <Sparkline
          name="Event loop lag, p99"
          unit="ms"
          values={rates.map((rate) => rate.eventLoopMs)}
        />
      </div>
      <EquivalentCommands
        title="Do the same with"
        commands={[
          { name: "keyhold", text: "keyhold status --watch" },
          {
            name: "curl",
            text: `curl ${token.value === null ? "" : '-H "Authorization: Bearer $KEYHOLD_TOKEN" '}${base}/v1/cluster/nodes`,
          },
          { name: "SDK", text: "const status = await client.cluster.status();" },
        ]}
      />
    </>
  );
}

function roleOf({ kind, status, limit }: NodeView): string {
  if (status === null) return limit ? "overloaded" : "unreachable";
  if (status.quarantined || status.diverged) return "recovering";
  if (status.role === "leader") return "leader";
  if (kind !== "voter") return kind;
  return status.role === "follower" ? "follower" : "candidate";
}

const [width, height] = [208, 132];

/** A topology diagram. The table has the same information as text. */
function Picture({ nodes }: { readonly nodes: readonly NodeView[] }) {
  const leader = leaderOf(nodes);
  const positions = nodes.map((node, index) => {
    const angle = (2 * Math.PI * index) / nodes.length - Math.PI / 2;
    const isAlone = nodes.length === 1;
    return {
      node,
      x: width / 2 + (isAlone ? 0 : 72 * Math.cos(angle)),
      y: height / 2 + (isAlone ? 0 : 42 * Math.sin(angle)) + 4,
    };
  });
  const center = positions.find(({ node }) => node === leader);
  return (
    <svg class="map" viewBox={`0 0 ${width} ${height}`} aria-hidden="true">
      {center !== undefined &&
        positions
          .filter((position) => position !== center)
          .map(({ node, x, y }) => (
            <line
              class={isUnreachable(node) ? "cut" : "link"}
              x1={center.x}
              y1={center.y}
              x2={x}
              y2={y}
              key={node.id}
            />
          ))}
      {positions.map(({ node, x, y }) => (
        <g class={`node ${roleOf(node)}`} key={node.id}>
          <circle cx={x} cy={y} r={18} />
          <text x={x} y={y + 4}>
            {node.id.length > 4 ? `${node.id.slice(0, 3)}.` : node.id}
          </text>
        </g>
      ))}
    </svg>
  );
}
