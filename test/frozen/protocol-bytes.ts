/** The frozen bytes of peer messages and handshakes, as hex or text, by test case. */
export const frozenProtocol: Readonly<Record<string, string>> = {
  preVoteRequest: "0000000aee78f86000026e31026e32090703",
  preVoteResponse: "0000000987eb8d5101026e31026e320901",
  voteRequest: "0000000bb0357f7a02026e31026e3209070301",
  voteResponse: "00000009de1a954103026e31026e320900",
  appendEntries:
    "00000097e511fae904026e31026e32090703060503e8074279b76daa8000000003e8074279b76daa8000000103e8074279b76daa800000020372756eac020301020303e8074279b76daa8000000302026e31026e3201026e31000001026e3002026e310a687474703a2f2f683a310a687474703a2f2f683a32026e320a687474703a2f2f683a310a687474703a2f2f683a3203e8074279b76daa8000000402",
  appendEntriesAccepted: "00000009d4dc546f05026e31026e320909",
  appendEntriesRejected: "0000000cd91c117b06026e31026e320909050201",
  heartbeat: "0000000c77b8b41f07026e31026e320906f0a204",
  heartbeatResponse: "0000000d8e3d7cf808026e31026e3209f0a204f403",
  readIndexRequest: "0000000e56c532ac09026e31026e3209808080808020",
  readIndexResponse: "00000010520cc6d90a026e31026e32098080808080200106",
  proposeRequest: "0000001488e426aa0b026e31026e320904010372756eac0203010203",
  proposeRefused: "00000010e56e7f150c026e31026e32090372756e03020304",
  proposeBarrier: "0000000d47e1c5650e026e31026e32090372756e04",
  proposeBarrierReached: "0000000e0b4ec24d0f026e31026e32090372756e0409",
  timeoutNow: "00000008bbebe6f90d026e31026e3209",
  ping: "0000000000000000",
  caller:
    '{"keyhold-cluster":"c","keyhold-from":"n1","keyhold-protocol":"3","keyhold-instance":"folder","keyhold-start":"7","keyhold-run":"run","keyhold-ancestors":"one,two","keyhold-forgotten":"5","keyhold-to":"n2","keyhold-peer-url":"http://h:1"}',
  stranger: '{"keyhold-from":"n1","keyhold-protocol":"3"}',
  chunk:
    '{"content-type":"application/octet-stream","keyhold-transfer":"t","keyhold-transfer-term":"3","keyhold-transfer-sequence":"4","content-length":"3"}',
  answer: '{"kind":"next","sequence":4,"complete":false}',
  proof: '{"keyhold-from":"n1","keyhold-proof":"foKgZ8HohqKdUIykvmrOHhYDEQV1l7CMCClx5QqpVr4"}',
};
