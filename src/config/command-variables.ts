/**
 * This file lists the variables KEYHOLD_... that are no settings of a node: those that the command reads to find a cluster, and
 * those that it gives to the programs it runs. A node that is started among them takes no notice.
 */

/** Each with its meaning. */
export const commandVariables = {
  KEYHOLD_ENDPOINTS: "the URLs of the nodes that the command talks to, with commas between them",
  KEYHOLD_CONTEXT: "the name of the context that the command uses",
  KEYHOLD_CA_FILE: "the CA of the nodes' certificates, unless the context has one",
  KEYHOLD_CERT_FILE: "the certificate of the command, for nodes that ask clients for one",
  KEYHOLD_KEY_FILE: "the key of that certificate",
  KEYHOLD_TOKEN: "the token that says who you are, or `@` and the file that has it",
  KEYHOLD_LOCK: "for programs under `lock run`: the name of the lock",
  KEYHOLD_FENCE: "for programs under `lock run`: the fence of the hold, for what the lock protects",
  KEYHOLD_LEASE: "for programs under `lock run`: the lease of the hold, for keys that end with it",
  KEYHOLD_STORE: "for programs under `lock run`: the store that the fence belongs to, for the header `Keyhold-Store`",
} as const;
