{{/* Differs between two renderings exactly if the StatefulSet controller would replace the pods. */}}
{{- define "keyhold.podChecksum" -}}
{{ list (include "keyhold.podSpec" . | fromYaml) (.Values.podLabels | default dict) (.Values.podAnnotations | default dict) | toJson | sha256sum }}
{{- end -}}

{{- define "keyhold.podSpec" -}}
{{- $name := include "keyhold.name" . -}}
automountServiceAccountToken: false
{{- with include "keyhold.serviceAccount" . }}
serviceAccountName: {{ quote . }}
{{- end }}
enableServiceLinks: false
terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds | int }}
securityContext:
  {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- range $field := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $field }}
{{- dict $field . | toYaml | nindent 0 }}
{{- end }}
{{- end }}
affinity:
  {{- with .Values.nodeAffinity }}
  nodeAffinity:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- $pods := dict "matchLabels" (include "keyhold.selector" . | fromYaml) }}
  {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $pods }}
  podAntiAffinity:
    {{- if eq .Values.antiAffinity "required" }}
    requiredDuringSchedulingIgnoredDuringExecution:
      {{- list $term | toYaml | nindent 6 }}
    {{- else }}
    preferredDuringSchedulingIgnoredDuringExecution:
      {{- list (dict "weight" 100 "podAffinityTerm" $term) | toYaml | nindent 6 }}
    {{- end }}
topologySpreadConstraints:
  - topologyKey: topology.kubernetes.io/zone
    maxSkew: 1
    whenUnsatisfiable: ScheduleAnyway
    labelSelector:
      {{- toYaml $pods | nindent 6 }}
containers:
  - name: keyhold
    image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
    imagePullPolicy: {{ .Values.image.pullPolicy }}
    {{- if .Values.adminToken.recover }}
    # A pod with an empty volume has nothing to approve with, and starts anyway.
    # This replaces the image's entry point, so it passes the same option to Node.js.
    command: [sh, -c, 'keyhold recover "$KEYHOLD_DATA_DIR" --token-file "$KEYHOLD_ADMIN_TOKEN_FILE"; NODE_OPTIONS="--max-semi-space-size=16 $NODE_OPTIONS" exec keyhold "$@"', sh]
    {{- end }}
    args: [server]
    ports:
      - { name: https, containerPort: 7001 }
      - { name: peer, containerPort: 7101 }
    env:
      - name: POD_NAME
        valueFrom:
          fieldRef: { fieldPath: metadata.name }
      # The other half is for buffers, the page cache and the schema validation process.
      - name: NODE_OPTIONS
        value: --max-semi-space-size=16 --max-old-space-size={{ div (include "keyhold.memoryMebibytes" .) 2 }}
      {{- $settings := merge (include "keyhold.derivedSettings" . | fromYaml) (.Values.settings | default dict) (include "keyhold.defaultSettings" . | fromYaml) }}
      {{- range $setting, $value := $settings }}
      - name: {{ $setting }}
        {{- /* toString would write a large number with an exponent. */}}
        value: {{ ternary $value (toJson $value) (kindIs "string" $value) | quote }}
      {{- end }}
      {{- with include "keyhold.outgoingEnv" . }}
      {{- trim . | nindent 6 }}
      {{- end }}
      {{- with .Values.extraEnv }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
    {{- with .Values.backup.s3.existingSecret }}
    envFrom:
      - secretRef: { name: {{ quote . }} }
    {{- end }}
    # A migration or a restore may run for minutes before the port opens.
    startupProbe:
      httpGet: { path: /livez, port: https, scheme: HTTPS }
      periodSeconds: 2
      timeoutSeconds: 2
      failureThreshold: 900
      terminationGracePeriodSeconds: 30
    # Independent of the quorum, which restarts would not bring back.
    livenessProbe:
      httpGet: { path: /livez, port: https, scheme: HTTPS }
      periodSeconds: 10
      timeoutSeconds: 5
      failureThreshold: 6
      terminationGracePeriodSeconds: 30
    # An election is too short to make a pod unready.
    readinessProbe:
      httpGet: { path: /readyz, port: https, scheme: HTTPS }
      periodSeconds: 2
      timeoutSeconds: 2
      failureThreshold: 3
    # Keeps serving until the Service has stopped sending new connections, and then until the cluster can spare this voter.
    # If the hook fails, the kubelet stops the node. It fails without a quorum, and once an uninstall has deleted the headless Service.
    lifecycle:
      preStop:
        exec: { command: [sh, -c, "sleep 2; exec keyhold ok-to-stop"] }
    resources:
      {{- toYaml .Values.resources | nindent 6 }}
    securityContext:
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities: { drop: [ALL] }
    terminationMessagePolicy: FallbackToLogsOnError
    # Without subPath, so that changed files reach a running node.
    volumeMounts:
      - { name: data, mountPath: /var/lib/keyhold }
      - { name: tmp, mountPath: /tmp }
      - { name: cluster, mountPath: /etc/keyhold/cluster, readOnly: true }
      - { name: tls, mountPath: /etc/keyhold/tls, readOnly: true }
      - { name: admin, mountPath: /etc/keyhold/admin, readOnly: true }
      {{- if .Values.encryption.existingSecret }}
      - { name: encryption, mountPath: /etc/keyhold/encryption, readOnly: true }
      {{- end }}
      {{- if .Values.signOn.existingSecret }}
      - { name: sign-on, mountPath: /etc/keyhold/sign-on, readOnly: true }
      {{- end }}
      {{- if .Values.jwt.kubernetes.issuer }}
      - { name: kubernetes, mountPath: /etc/keyhold/kubernetes, readOnly: true }
      {{- end }}
      {{- if .Values.backup.existingClaim }}
      - { name: backups, mountPath: /backups }
      {{- end }}
      {{- with include "keyhold.outgoingMounts" . }}
      {{- trim . | nindent 6 }}
      {{- end }}
      {{- with .Values.extraVolumeMounts }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
# Mode 288 is 0440: root owns these files, and the node reads them through fsGroup.
volumes:
  - name: tmp
    emptyDir: {}
  - name: cluster
    configMap: { name: {{ $name }}-cluster }
  - name: tls
    secret:
      secretName: {{ include "keyhold.tlsSecret" . | quote }}
      defaultMode: 288
      items:
        - { key: ca.crt, path: ca.crt }
        - { key: tls.crt, path: tls.crt }
        - { key: tls.key, path: tls.key }
  - name: admin
    secret:
      secretName: {{ include "keyhold.adminSecret" . | quote }}
      defaultMode: 288
      items:
        - { key: token, path: token }
  {{- with .Values.encryption.existingSecret }}
  - name: encryption
    secret:
      secretName: {{ quote . }}
      defaultMode: 288
      items:
        - { key: keys, path: keys }
  {{- end }}
  {{- with .Values.signOn.existingSecret }}
  - name: sign-on
    secret:
      secretName: {{ quote . }}
      defaultMode: 288
      items:
        - { key: clientSecret, path: clientSecret }
  {{- end }}
  {{- if .Values.jwt.kubernetes.issuer }}
  - name: kubernetes
    projected:
      defaultMode: 288
      sources:
        - serviceAccountToken: { path: token, expirationSeconds: 3600 }
        - configMap:
            name: kube-root-ca.crt
            items:
              - { key: ca.crt, path: ca.crt }
  {{- end }}
  {{- with .Values.backup.existingClaim }}
  - name: backups
    persistentVolumeClaim: { claimName: {{ quote . }} }
  {{- end }}
  {{- with include "keyhold.outgoingVolumes" . }}
  {{- trim . | nindent 2 }}
  {{- end }}
  {{- with .Values.extraVolumes }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end -}}
