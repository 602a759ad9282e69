# See docs/operations/kubernetes.md.

image:
  # Required. No image is published: build deploy/Dockerfile and push it to your registry.
  repository: ""
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The number of voters: 1, 3, 5 or 7. Change it with `helm upgrade`, which restarts no pod.
replicaCount: 3

# How long all pods must be ready before an update stops the next one.
minReadySeconds: 10

# The longest that a deleted pod keeps running because the cluster would lose its quorum without it. Keep it well below the
# terminationGracePeriod of a Karpenter node pool (24 hours on EKS Auto Mode), or Karpenter ignores the disruption budget.
terminationGracePeriodSeconds: 3600

# Lets through an upgrade that the chart refuses because it endangers the quorum, and lets the new template reach pods that are
# not ready. Pass it with --set, for one upgrade.
skipQuorumCheck: false

# The name of the StatefulSet and the client Service. Default: the release's name, with "-keyhold" unless it contains that.
fullnameOverride: ""
clusterDomain: cluster.local

adminToken:
  # A Secret whose key `token` is the first administrator token. Default: a generated one.
  existingSecret: ""
  # Makes the token in that Secret valid in an existing cluster, after all administrator tokens were lost or have expired.
  recover: false

# See docs/operations/sign-on.md. The provider of single sign-on goes into `settings`.
signOn:
  # A Secret whose key `clientSecret` is the client secret, if the provider requires one.
  existingSecret: ""

jwt:
  # Accepts the tokens of this cluster's service accounts, as the principals k8s:system:serviceaccount:NAMESPACE:NAME.
  kubernetes:
    # As `kubectl get --raw /.well-known/openid-configuration` shows it. Default: off.
    issuer: ""
    audience: keyhold
    principalPrefix: "k8s:"
  # Entries of KEYHOLD_JWT_EXTRA_ISSUERS, as { issuer, audience, keys, principalPrefix }.
  extraIssuers: []

# Default: the namespace's default account. The nodes get a token for the Kubernetes API only with jwt.kubernetes.
serviceAccount:
  create: false
  # Default with `create`: the name of the StatefulSet.
  name: ""
  # With `create`. On EKS, for example: eks.amazonaws.com/role-arn.
  annotations: {}

tls:
  # generated: Helm creates a CA and a certificate. certManager: cert-manager creates and renews them.
  # existingSecret: you supply them.
  source: generated
  # With source existingSecret: a Secret with ca.crt, tls.crt and tls.key.
  existingSecret: ""
  # With source certManager: your own issuer, as { name, kind, group }. It must fill in ca.crt, and should serve only this
  # release, because nodes accept its certificates as peers. Default: a new CA.
  issuerRef: {}
  # Other names by which clients reach the cluster, such as a load balancer's.
  extraDnsNames: []

encryption:
  # A Secret whose key `keys` has the master keys that encrypt volumes and backups. Set it at installation.
  existingSecret: ""

# Kubernetes does not allow changing these after installation.
persistence:
  # At least 4Gi. The storage quota follows from it: 10Gi holds about 1.5 GB of state.
  size: 10Gi
  # Default: the cluster's default class. Use block storage, not NFS.
  storageClass: ""

resources:
  requests:
    cpu: 250m
    memory: 512Mi
  # The JavaScript heap is limited to half of the memory limit. There is no CPU limit, because throttling delays heartbeats.
  limits:
    memory: 1Gi

backup:
  # Set `s3.url` or `existingClaim` to schedule backups.
  s3:
    # s3://bucket/prefix
    url: ""
    # Default: Amazon S3.
    endpoint: ""
    region: us-east-1
    # path: https://HOST/BUCKET. virtual: https://BUCKET.HOST.
    addressing: path
    # A Secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Not needed if `serviceAccount` has a role.
    existingSecret: ""
    # Uses the role of the EC2 instance.
    instanceRole: false
  # A ReadWriteMany volume claim, which every pod mounts at /backups.
  existingClaim: ""
  intervalMinutes: 60
  keep: 24

# The next four values are for a recovery. With scheduled backups they act only once, and can stay set.
# The backup from which a new cluster starts: an s3:// URL, or a path under /backups.
restoreFrom: ""
# The id of a store that has lost its quorum. The pods start a new cluster from its most recent surviving log.
recoverStore: ""
# The id of a store whose backups a new cluster may disregard. Without restoreFrom, that cluster starts empty.
abandonStore: ""
# The id of the old store that the new cluster replaces, with any of the three values above. Omit it for a clone.
takeOverFrom: ""

monitoring:
  # For the Prometheus Operator.
  serviceMonitor:
    enabled: false
    # A Secret whose key `token` has read:cluster, and read:lock so that alerts name their jobs.
    # Default: NAME-metrics-token, which you create.
    existingSecret: ""
    interval: 30s
    labels: {}
  prometheusRule:
    enabled: false
    labels: {}
  # A ConfigMap for Grafana's dashboard sidecar.
  dashboard:
    enabled: false
    labels:
      grafana_dashboard: "1"

# Runs `keyhold notify` for each entry. See docs/guides/notifications.md.
notifiers: {}
#  chat:
#    prefixes: [prod/]
#    # A Secret with the keys `token`, `url` and, without `slack`, `secret`.
#    existingSecret: notify-chat
#    slack: false
#    values: false
#    # Default: the Service's URL, which works only inside the cluster.
#    consoleUrl: https://keyhold.example.org/ui
#    replicaCount: 2
#    resources: {}

# For the requests of nodes and notifiers to object stores, identity providers and webhooks.
outgoing:
  # A forward proxy, such as http://proxy.example.org:3128.
  proxy: ""
  # Instead of `proxy`, if the URL has a password: a Secret whose key `url` has it.
  proxySecret: ""
  # Hosts to reach directly, besides Services and the Kubernetes API.
  noProxy: []
  # A ConfigMap whose key `ca.crt` has further CAs to trust.
  caConfigMap: ""

service:
  type: ClusterIP
  # PreferSameZone (Kubernetes 1.34 or later) or its earlier name PreferClose (1.31) sends a client
  # to a ready pod in its own zone. If that pod goes silent, the zone's clients reach no other until
  # Kubernetes marks it as not ready. See docs/operations/kubernetes.md.
  trafficDistribution: ""
  annotations: {}

networkPolicy:
  # Closes the peer port to everything but this release's pods.
  enabled: true
  # NetworkPolicy peers that may reach the API. Default: all.
  clients: []

# required: never two pods on one machine. preferred: for clusters with fewer machines than replicas.
antiAffinity: required
nodeAffinity: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}

# On OpenShift, set the three ids to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

# Any other setting in docs/reference/settings.md, such as KEYHOLD_LOG_LEVEL: debug.
settings: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
