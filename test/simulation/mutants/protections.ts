import type { Mutant } from "./mutant.ts";

const caughtBy = "test/simulation/protections.slow.test.ts";
const checks = "src/node/bootstrap/protections.ts";
const instances = "src/core/service/cluster/instances.ts";

export const protectionMutants: readonly Mutant[] = [
  {
    name: "node-joins-without-key",
    why: "A replacement without the key file joins an encrypted cluster, and stores clear text.",
    caughtBy,
    edits: [
      {
        file: checks,
        find: "ports.discover(...query).then(check)",
        replace: "ports.discover(...query)",
      },
    ],
  },
  {
    name: "member-restarts-without-authentication",
    why: "A member that has lost its setting accepts any request.",
    caughtBy,
    edits: [{ file: checks, find: "hadAuthentication === true", replace: "false" }],
  },
  {
    name: "requirement-is-one-nodes-setting",
    why: "While the protected members are down, the others let a weaker node in.",
    caughtBy,
    edits: [{ file: instances, find: "[...own, ...published]", replace: "own" }],
  },
];
