import { type MetricSpec, metricGroups, requestDuration } from "../../api/metrics/definitions.ts";
import { code, table } from "./markdown.ts";

const sections = Object.entries(metricGroups).map(([title, metrics]) => {
  const rows = Object.entries<MetricSpec>(metrics).map(([name, { type, help }]) => [
    code(type === "counter" ? `${name}_total` : name),
    help,
  ]);
  return `## ${title}\n\n${table(["Metric", "Description"], rows)}`;
});

export const metricsPage: string = `# Metrics

Every node serves \`GET /metrics\` in the Prometheus text format, together with the standard Node.js process metrics.

Names that end in \`_total\` are counters, and the others in the tables are gauges. Each counter is also exported as a gauge without the
suffix, for existing dashboards. ${code(requestDuration.name)} is a histogram with the labels \`method\`, \`route\` (the path
template, never a key) and \`status\`. It measures from the request headers to the response.

A node is healthy while \`/readyz\` returns 200. Alert when:

- \`keyhold_raft_has_leader\` is 0, or \`keyhold_quarantined\` is 1, for more than a minute;
- \`keyhold_peers_connected\` is below \`keyhold_members\` minus 1;
- \`keyhold_certificate_days_left\` is below 14;
- \`keyhold_state_bytes\` approaches \`keyhold_state_bytes_max\`.

${sections.join("\n\n")}

A stall appears up to one tick shorter than it was.
`;
