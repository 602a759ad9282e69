import { exits } from "../../src/tools/cli/terminal/exit-codes.ts";
import { table } from "./markdown.ts";

type Spec = (typeof exits)[keyof typeof exits];
type NodeExit = Extract<Spec, { readonly by: "node" | "both" }>["code"];

const nodeExits: Record<NodeExit, readonly [cause: string, action: string]> = {
  0: ["Clean shutdown.", "None."],
  1: [
    "A port is in use, another process has the data directory, or no member responded to `--join` within a minute.",
    "Remove the cause and restart.",
  ],
  2: [
    "A setting, certificate or key file is invalid, or `KEYHOLD_INITIAL_CLUSTER` differs from the founding members.",
    "Correct it; run `keyhold config check`.",
  ],
  70: [
    "The node could not continue safely: a disk error, a damaged record or a failed assertion. After a device error it may exit by SIGKILL instead.",
    "Restart; the node recovers from disk. If it recurs, replace the disk or report the log line.",
  ],
  73: [
    "The data directory cannot be created or written, or its disk is full.",
    "Fix the permissions or free disk space, and restart.",
  ],
  78: [
    "A setting is unsafe. The data directory is accessible to other users, needs another key, belongs to another node or cluster, or is an " +
      "old copy. The node was removed or rejected by a member, lacks the encryption or authentication that its cluster requires, or its software is too old. A restore or a recovery failed.",
    "A restart alone cannot help. Follow the log line; usually, replace the node, or restore a backup if it is the only one.",
  ],
};

export const exitCodesPage: string = `# Exit codes

## CLI commands

Commands that run a program, such as \`lock run\`, otherwise exit with that program's code.

${table(
  ["Code", "Meaning"],
  Object.values(exits)
    .filter(({ by }) => by !== "node")
    .map(({ code, meaning }) => [String(code), meaning]),
)}

## keyhold server

The last log line gives the cause. A node that receives SIGTERM in the first moments of its start exits with 143, having changed nothing.

${table(
  ["Code", "Cause", "Action"],
  Object.entries(nodeExits).map(([code, texts]) => [code, ...texts]),
)}
`;
