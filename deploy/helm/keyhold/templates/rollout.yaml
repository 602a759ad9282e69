{{- /*
The hooks that run scripts/rollout.mjs. Only they set the partition. If the StatefulSet's manifest had that field, the next
server-side apply would conflict with them, and Argo CD would report a difference.
*/}}
{{- $name := include "keyhold.name" . }}
{{- /* The account is a hook too, because the first Job runs before Helm applies the other objects. */}}
{{- define "keyhold.rolloutAccess" -}}
{{ include "keyhold.metadata" (list . "-rollout") }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-weight: "-1"
{{- end }}
apiVersion: v1
kind: ServiceAccount
{{ include "keyhold.rolloutAccess" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "keyhold.rolloutAccess" . }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ quote $name }}]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "keyhold.rolloutAccess" . }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-rollout }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}-rollout, namespace: {{ quote .Release.Namespace }} }

{{- /* A repair must reach pods that are not ready, so it gets the partition 0, and nothing to wait for. */}}
{{- $partition := ternary 0 (sub .Values.replicaCount 1) .Values.skipQuorumCheck }}
{{- $jobs := dict "pre" (list "hold" $name (include "keyhold.podChecksum" .) (toString $partition)) }}
{{- if not .Values.skipQuorumCheck }}
{{- $_ := set $jobs "post" (list "advance" $name) }}
{{- end }}
{{- range $phase, $args := $jobs }}
---
apiVersion: batch/v1
kind: Job
{{ include "keyhold.metadata" (list $ (printf "-%s" (first $args))) }}
  annotations:
    helm.sh/hook: {{ $phase }}-upgrade,{{ $phase }}-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  ttlSecondsAfterFinished: 600
  template:
    metadata:
      labels:
        {{- /* A name label of their own keeps these pods out of the nodes' Services and disruption budget. */}}
        {{- $labels := dict "app.kubernetes.io/name" "keyhold-rollout" "app.kubernetes.io/instance" $.Release.Name }}
        {{- merge $labels ($.Values.podLabels | default dict) | toYaml | nindent 8 }}
    spec:
      restartPolicy: Never
      serviceAccountName: {{ $name }}-rollout
      enableServiceLinks: false
      # As process 1, the script ignores SIGTERM.
      terminationGracePeriodSeconds: 1
      securityContext:
        {{- toYaml $.Values.podSecurityContext | nindent 8 }}
      {{- range $field := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
      {{- with get $.Values $field }}
      {{- dict $field . | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      containers:
        - name: rollout
          image: {{ printf "%s:%s" $.Values.image.repository ($.Values.image.tag | default $.Chart.AppVersion) | quote }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          command:
            - node
            - --input-type=module
            - --eval
            - |
              {{- $.Files.Get "scripts/rollout.mjs" | trim | nindent 14 }}
          args: {{ toJson $args }}
          env:
            - { name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }
          resources:
            requests: { cpu: 10m, memory: 64Mi }
            limits: { memory: 256Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          terminationMessagePolicy: FallbackToLogsOnError
{{- end }}
