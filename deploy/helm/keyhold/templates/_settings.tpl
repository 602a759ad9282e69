{{/*
The settings that follow from other values, as YAML. None depends on replicaCount: a restart while the cluster shrinks from five
voters to three would cost it its quorum. An image rejects settings that it does not know, so newer ones appear only on request.
*/}}
{{- define "keyhold.derivedSettings" -}}
{{- $headless := include "keyhold.headlessHost" . -}}
{{- $backup := .Values.backup -}}
KEYHOLD_NODE_ID: $(POD_NAME)
KEYHOLD_CLUSTER_NAME: {{ include "keyhold.name" . | quote }}
KEYHOLD_PEERS: {{ $headless }}
KEYHOLD_CLUSTER_SIZE_FILE: /etc/keyhold/cluster/size
KEYHOLD_ADVERTISE_PEER_URL: https://$(POD_NAME).{{ $headless }}:7101
KEYHOLD_ADVERTISE_API_URL: https://$(POD_NAME).{{ $headless }}:7001
KEYHOLD_API_PORT: "7001"
KEYHOLD_PEER_PORT: "7101"
# Not the volume's root, which some provisioners leave writable by all users.
KEYHOLD_DATA_DIR: /var/lib/keyhold/data
KEYHOLD_AUTH: required
KEYHOLD_ADMIN_TOKEN_FILE: /etc/keyhold/admin/token
KEYHOLD_CLUSTER_CA_FILE: /etc/keyhold/tls/ca.crt
KEYHOLD_PEER_CERT_FILE: /etc/keyhold/tls/tls.crt
KEYHOLD_PEER_KEY_FILE: /etc/keyhold/tls/tls.key
KEYHOLD_API_CERT_FILE: /etc/keyhold/tls/tls.crt
KEYHOLD_API_KEY_FILE: /etc/keyhold/tls/tls.key
# For the CLI under kubectl exec.
KEYHOLD_ENDPOINTS: https://$(POD_NAME).{{ $headless }}:7001
KEYHOLD_CA_FILE: /etc/keyhold/tls/ca.crt
KEYHOLD_TOKEN: "@/etc/keyhold/admin/token"
{{- if .Values.encryption.existingSecret }}
KEYHOLD_ENCRYPTION_KEY_FILE: /etc/keyhold/encryption/keys
{{- end }}
{{- if .Values.signOn.existingSecret }}
KEYHOLD_OIDC_CLIENT_SECRET_FILE: /etc/keyhold/sign-on/clientSecret
{{- end }}
{{- $issuers := .Values.jwt.extraIssuers | default list }}
{{- if .Values.jwt.kubernetes.issuer }}
{{- $issuers = append $issuers (include "keyhold.kubernetesIssuer" .Values.jwt.kubernetes | fromYaml) }}
{{- end }}
{{- with $issuers }}
KEYHOLD_JWT_EXTRA_ISSUERS: {{ toJson . | quote }}
{{- end }}
{{- if or $backup.s3.url $backup.existingClaim }}
KEYHOLD_BACKUP_TO: {{ $backup.s3.url | default "/backups" | quote }}
KEYHOLD_BACKUP_INTERVAL_MS: {{ mul $backup.intervalMinutes 60000 | quote }}
KEYHOLD_BACKUP_KEEP: {{ int $backup.keep | quote }}
{{- end }}
{{- if or $backup.s3.url $backup.s3.existingSecret (hasPrefix "s3://" .Values.restoreFrom) }}
KEYHOLD_BACKUP_S3_REGION: {{ $backup.s3.region | quote }}
{{- with $backup.s3.endpoint }}
KEYHOLD_BACKUP_S3_ENDPOINT: {{ quote . }}
{{- end }}
{{- if eq $backup.s3.addressing "virtual" }}
KEYHOLD_BACKUP_S3_ADDRESSING: virtual
{{- end }}
{{- if $backup.s3.instanceRole }}
KEYHOLD_BACKUP_S3_INSTANCE_ROLE: "true"
{{- end }}
{{- end }}
{{- with .Values.restoreFrom }}
KEYHOLD_RESTORE_FROM: {{ quote . }}
{{- end }}
{{- with .Values.recoverStore }}
KEYHOLD_RECOVER_STORE: {{ quote . }}
{{- end }}
{{- with .Values.takeOverFrom }}
KEYHOLD_TAKE_OVER_FROM: {{ quote . }}
{{- end }}
{{- with .Values.abandonStore }}
KEYHOLD_ABANDON_STORE: {{ quote . }}
{{- end }}
{{- end -}}

{{/* Kubernetes lets every service account read these keys. */}}
{{- define "keyhold.kubernetesIssuer" -}}
issuer: {{ quote .issuer }}
audience: {{ .audience | quote }}
keys: https://kubernetes.default.svc/openid/v1/jwks
keysTokenFile: /etc/keyhold/kubernetes/token
keysCaFile: /etc/keyhold/kubernetes/ca.crt
principalPrefix: {{ .principalPrefix | quote }}
groupsClaim: kubernetes.io.namespace
{{- end -}}

{{/* The settings that `settings` may override. */}}
{{- define "keyhold.defaultSettings" -}}
# Both IPv4 and IPv6.
KEYHOLD_API_HOST: "::"
KEYHOLD_PEER_HOST: "::"
# The volume must hold the log, and two copies of the state while a snapshot arrives.
KEYHOLD_MAP_BYTES_MAX: {{ sub (include "keyhold.volumeMebibytes" .) 2048 | mul 524288 | min 1099511627776 | quote }}
{{- end -}}
