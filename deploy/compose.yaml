# A three-node cluster on one machine, with TLS for peer and client traffic:
#   docker compose -f deploy/compose.yaml up --build
#   docker compose -f deploy/compose.yaml cp n1:/certs/ca.crt . && curl --cacert ca.crt https://localhost:7001/readyz
# Authentication is on. One node writes the first admin token to its data directory, and its log says so:
#   docker compose -f deploy/compose.yaml exec n1 cat /var/lib/keyhold/admin-token
# See docs/operations/deployment.md and docs/operations/security.md.

x-node: &node
  image: keyhold
  build:
    context: ..
    dockerfile: deploy/Dockerfile
  restart: unless-stopped
  stop_grace_period: 15s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  depends_on:
    certs: { condition: service_completed_successfully }

x-environment: &environment
  KEYHOLD_API_HOST: 0.0.0.0
  KEYHOLD_API_PORT: "7001"
  KEYHOLD_PEER_HOST: 0.0.0.0
  KEYHOLD_PEER_PORT: "7101"
  KEYHOLD_CLUSTER_CA_FILE: /certs/ca.crt
  KEYHOLD_AUTH: required
  KEYHOLD_CLUSTER_NAME: keyhold
  KEYHOLD_INITIAL_CLUSTER: >-
    n1=https://n1:7101|https://n1:7001,
    n2=https://n2:7101|https://n2:7001,
    n3=https://n3:7101|https://n3:7001

services:
  # Creates a CA once, and new node certificates at every start. On several machines, distribute certificates yourself.
  certs:
    <<: *node
    restart: "no"
    depends_on: {}
    healthcheck: { disable: true }
    entrypoint: [sh, -c, "for id in n1 n2 n3; do node dist/bin/keyhold.js certs node $$id $$id --dir /var/lib/keyhold; done"]
    volumes: ["certs:/var/lib/keyhold"]
  n1:
    <<: *node
    environment:
      <<: *environment
      KEYHOLD_NODE_ID: n1
      KEYHOLD_PEER_CERT_FILE: /certs/node-n1.crt
      KEYHOLD_PEER_KEY_FILE: /certs/node-n1.key
      KEYHOLD_API_CERT_FILE: /certs/node-n1.crt
      KEYHOLD_API_KEY_FILE: /certs/node-n1.key
    ports: ["127.0.0.1:7001:7001"]
    volumes: ["n1:/var/lib/keyhold", "certs:/certs:ro"]
  n2:
    <<: *node
    environment:
      <<: *environment
      KEYHOLD_NODE_ID: n2
      KEYHOLD_PEER_CERT_FILE: /certs/node-n2.crt
      KEYHOLD_PEER_KEY_FILE: /certs/node-n2.key
      KEYHOLD_API_CERT_FILE: /certs/node-n2.crt
      KEYHOLD_API_KEY_FILE: /certs/node-n2.key
    ports: ["127.0.0.1:7002:7001"]
    volumes: ["n2:/var/lib/keyhold", "certs:/certs:ro"]
  n3:
    <<: *node
    environment:
      <<: *environment
      KEYHOLD_NODE_ID: n3
      KEYHOLD_PEER_CERT_FILE: /certs/node-n3.crt
      KEYHOLD_PEER_KEY_FILE: /certs/node-n3.key
      KEYHOLD_API_CERT_FILE: /certs/node-n3.crt
      KEYHOLD_API_KEY_FILE: /certs/node-n3.key
    ports: ["127.0.0.1:7003:7001"]
    volumes: ["n3:/var/lib/keyhold", "certs:/certs:ro"]

volumes:
  certs: {}
  n1: {}
  n2: {}
  n3: {}
