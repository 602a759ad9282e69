/**
 * The `NODE_OPTIONS` of a node. V8 sizes the young generation by the machine's memory, so a node
 * starts with a limit. The limit comes first, because Node.js uses the last value of an option, and
 * the operator's own must win.
 *
 * The Dockerfile, the systemd unit and the Helm chart in `deploy/` pass the same limit.
 */
export function withSemiSpaceLimit(nodeOptions = ""): string {
  return `--max-semi-space-size=16 ${nodeOptions}`;
}
