{{/* The proxy and the CAs for outgoing requests, which nodes and notifiers share. Each part is a list of items, or empty. */}}
{{- define "keyhold.outgoingEnv" -}}
{{- with .Values.outgoing -}}
{{- if or .proxy .proxySecret }}
- { name: NODE_USE_ENV_PROXY, value: "1" }
{{- range $variable := list "HTTP_PROXY" "HTTPS_PROXY" }}
- name: {{ $variable }}
  {{- with $.Values.outgoing.proxySecret }}
  valueFrom:
    secretKeyRef: { name: {{ quote . }}, key: url }
  {{- else }}
  value: {{ quote $.Values.outgoing.proxy }}
  {{- end }}
{{- end }}
{{- /* The CLI in these pods calls the nodes, and a node may fetch JWT keys from the Kubernetes API. */}}
{{- $inCluster := list ".svc" (printf ".%s" $.Values.clusterDomain) "$(KUBERNETES_SERVICE_HOST)" }}
- { name: NO_PROXY, value: {{ concat $inCluster (.noProxy | default list) | join "," | quote }} }
{{- end }}
{{- if .caConfigMap }}
- { name: NODE_EXTRA_CA_CERTS, value: /etc/keyhold/outgoing/ca.crt }
{{- end }}
{{- end -}}
{{- end -}}

{{- define "keyhold.outgoingMounts" -}}
{{- if .Values.outgoing.caConfigMap -}}
- { name: outgoing-ca, mountPath: /etc/keyhold/outgoing, readOnly: true }
{{- end -}}
{{- end -}}

{{- define "keyhold.outgoingVolumes" -}}
{{- with .Values.outgoing.caConfigMap -}}
- name: outgoing-ca
  configMap:
    name: {{ quote . }}
    items:
      - { key: ca.crt, path: ca.crt }
{{- end -}}
{{- end -}}
