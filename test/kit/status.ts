/** The fields of a node's status that a healthy node without protections has, for a test to extend. */
export const ordinaryStatus = {
  notReady: [],
  clusterRequires: [],
  foreignPeers: [],
  recoverySettings: [],
};
