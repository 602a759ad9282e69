{{- include "keyhold.validate" . -}}
{{- include "keyhold.checkQuorum" . -}}
{{- $name := include "keyhold.name" . -}}
apiVersion: apps/v1
kind: StatefulSet
{{ include "keyhold.metadata" (list . "") }}
spec:
  replicas: {{ .Values.replicaCount }}
  serviceName: {{ $name }}-headless
  # No pod is ready without a quorum, so pods that waited for each other would never start. With this policy, the controller stops
  # pods whatever the state of those with lower ordinals. rollout.yaml, the pods' preStop hook and _quorum.tpl protect the quorum.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels:
      {{- include "keyhold.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge (include "keyhold.selector" . | fromYaml) (.Values.podLabels | default dict) | toYaml | nindent 8 }}
      annotations:
        {{- merge (dict "keyhold/checksum" (include "keyhold.podChecksum" .)) (.Values.podAnnotations | default dict) | toYaml | nindent 8 }}
    spec:
      {{- include "keyhold.podSpec" . | nindent 6 }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
