/** KEYHOLD_ variables that the CLI reads, or sets for the programs that it runs. A node ignores them. */
export const commandVariables = {
  KEYHOLD_ENDPOINTS: "Node URLs, separated by commas",
  KEYHOLD_CONTEXT: "The context to use",
  KEYHOLD_CA_FILE: "The CA of the nodes' certificates, unless the context has one",
  KEYHOLD_CERT_FILE: "The client certificate, for nodes that require one",
  KEYHOLD_KEY_FILE: "The private key of the client certificate",
  KEYHOLD_TOKEN: "The authentication token, or `@` followed by the path of a file that contains it",
  KEYHOLD_LOCK: "Set by `lock run`: the lock name",
  KEYHOLD_FENCE: "Set by `lock run`: the fencing token",
  KEYHOLD_LEASE: "Set by `lock run`: the ID of the lock's lease",
  KEYHOLD_STORE: "Set by `lock run`: the store ID, for the `Keyhold-Store` header",
} as const;
