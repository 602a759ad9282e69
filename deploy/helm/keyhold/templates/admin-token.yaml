{{- if not .Values.adminToken.existingSecret }}
{{- $stored := lookup "v1" "Secret" .Release.Namespace (include "keyhold.adminSecret" .) }}
apiVersion: v1
kind: Secret
{{ include "keyhold.metadata" (list . "-admin-token") }}
  annotations:
    # The volumes outlive the release, and this token opens the cluster that is on them.
    helm.sh/resource-policy: keep
data:
  token: {{ dig "data" "token" (printf "khk_%s_%s" (randAlphaNum 12 | lower) (randAlphaNum 43) | b64enc) $stored | quote }}
{{- end }}
