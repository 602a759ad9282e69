import { type MetricSpec, metricGroups } from "../../api/metrics/definitions.ts";
import { code, table } from "./markdown.ts";

const sections = Object.entries(metricGroups).map(([title, metrics]) => {
  const rows = Object.entries<MetricSpec>(metrics).map(([name, spec]) => {
    const labels = spec.labels.length === 0 ? "" : `{${spec.labels.join(", ")}}`;
    return [code(name + labels), spec.type, spec.help];
  });
  return `## ${title}\n\n${table(["Metric", "Type", "Description"], rows)}`;
});

export const metricsPage: string = `# Metrics

Every node serves \`GET /metrics\` in the Prometheus text format, together with the standard Node.js process metrics.
[Monitoring](../operations/monitoring.md) has the alert rules and the dashboard.

Every node counts the keys, locks and leases of the whole cluster, so aggregate those with \`max\`, not \`sum\`. A checkpoint
follows a change within about three seconds, or within 48 seconds while thousands of leases are being renewed.

${sections.join("\n\n")}

A stall appears up to one tick shorter than it was.
`;
