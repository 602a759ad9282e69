{{/*
Refuses an upgrade that would take down more voters than the cluster can spare. The preStop hook would only delay such an upgrade.
Without a ready pod there is no quorum to protect, so every repair passes. That is also how
`helm template` passes, under which lookup finds nothing.
*/}}
{{- define "keyhold.checkQuorum" -}}
{{- $ready := dict -}}
{{- if not .Values.skipQuorumCheck -}}
{{- range (lookup "v1" "Pod" .Release.Namespace "").items -}}
{{- $labels := .metadata.labels | default dict -}}
{{- $isOurs := and (eq (get $labels "app.kubernetes.io/name") "keyhold") (eq (get $labels "app.kubernetes.io/instance") $.Release.Name) -}}
{{- if and $isOurs (hasKey $labels "statefulset.kubernetes.io/pod-name") (not .metadata.deletionTimestamp) -}}
{{- $pod := . -}}
{{- range .status.conditions -}}
{{- if and (eq .type "Ready") (eq .status "True") -}}
{{- $_ := set $ready $pod.metadata.name $pod -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $ready -}}
{{- include "keyhold.checkPeerIdentity" (list $ .) -}}
{{- end -}}
{{- if $ready -}}
{{- include "keyhold.checkStops" (list . $ready) -}}
{{- end -}}
{{- end -}}

{{/* Takes (list $ READY_POD). These changes reach all nodes at once, and they would no longer find or trust each other. */}}
{{- define "keyhold.checkPeerIdentity" -}}
{{- $root := first . -}}
{{- $pod := last . -}}
{{- $name := include "keyhold.name" $root -}}
{{- $tls := $root.Values.tls -}}
{{- if ne $pod.metadata.generateName (printf "%s-" $name) -}}
{{- fail (printf "fullnameOverride: the name %s would replace the running cluster %s with an empty one. Keep the earlier value, or restore a backup into a new release." $name (trimSuffix "-" $pod.metadata.generateName)) -}}
{{- end -}}
{{- if not (contains (include "keyhold.headlessHost" $root | quote) (toJson $pod.spec.containers)) -}}
{{- fail "clusterDomain: the members know each other by names in the earlier domain. Keep that value, or restore a backup into a new release." -}}
{{- end -}}
{{- $secret := include "keyhold.tlsSecret" $root -}}
{{- range $pod.spec.volumes -}}
{{- if and (eq .name "tls") (eq (dig "secret" "secretName" "" .) $secret) -}}
{{- with lookup "v1" "Secret" $root.Release.Namespace $secret -}}
{{- $annotations := .metadata.annotations | default dict -}}
{{- $issuer := get $annotations "cert-manager.io/issuer-name" -}}
{{- $wasGenerated := and (eq $secret (printf "%s-tls" $name)) (hasKey $annotations "keyhold/inputs") -}}
{{- $isNewSource := ne $wasGenerated (eq $tls.source "generated") -}}
{{- $isNewIssuer := and (eq $tls.source "certManager") (ne $issuer (dig "name" (printf "%s-ca" $name) ($tls.issuerRef | default dict))) -}}
{{- $ca := dig "data" "tls.crt" "" (lookup "v1" "Secret" $root.Release.Namespace (printf "%s-ca" $name)) -}}
{{- if or $isNewSource $isNewIssuer (and (eq $tls.source "generated") (ne $ca (get .data "ca.crt"))) -}}
{{- fail (printf "tls: this upgrade would delete the Secret %s or give it another CA, under all running pods at once. Keep tls.source, tls.issuerRef and the Secret %s-ca, or see \"Certificates\" in docs/operations/kubernetes.md." $secret $name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/*
Takes (list $ READY_PODS_BY_NAME). The controller deletes all surplus pods at once. Without waiting for them, it replaces the outdated
pods from the highest ordinal down, and before each one it waits at least for those above it. So the fewest voters run while the
highest ready, outdated pod restarts. From 1.37 on it also deletes outdated pods that are down, which stops no further voter.
*/}}
{{- define "keyhold.checkStops" -}}
{{- $root := first . -}}
{{- $ready := last . -}}
{{- $name := include "keyhold.name" $root -}}
{{- $checksum := include "keyhold.podChecksum" $root -}}
{{- $wanted := int $root.Values.replicaCount -}}
{{- $voters := lookup "v1" "ConfigMap" $root.Release.Namespace (printf "%s-cluster" $name) | dig "data" "size" $wanted | int -}}
{{- $removed := list -}}
{{- $restarted := list -}}
{{- $down := list -}}
{{- $awaited := list -}}
{{- $surplus := 0 -}}
{{- range $ordinal := until $voters | reverse -}}
{{- $podName := printf "%s-%d" $name $ordinal -}}
{{- $pod := get $ready $podName -}}
{{- if ge $ordinal $wanted -}}
{{- $surplus = add1 $surplus -}}
{{- if $pod -}}{{- $removed = append $removed $podName -}}{{- end -}}
{{- else if not $pod -}}
{{- $down = append $down $podName -}}
{{- else if and (not $restarted) (ne (dig "metadata" "annotations" "keyhold/checksum" "" $pod) $checksum) -}}
{{- $restarted = list $podName -}}
{{- $awaited = $down -}}
{{- end -}}
{{- end -}}
{{- $quorum := div $voters 2 | add1 -}}
{{- $running := sub (sub $voters $surplus) (len $down) -}}
{{- $isScalingUnsafe := and $removed (lt $running $quorum) -}}
{{- $isRestartUnsafe := and $restarted (gt $voters 1) (lt (add $running (len $awaited) -1) $quorum) -}}
{{- if or $isScalingUnsafe $isRestartUnsafe -}}
{{- $stopped := concat $removed $restarted | join ", " -}}
{{- if $down -}}
{{- fail (printf "quorum: this upgrade would stop %s while %s is not ready, and %d of the %d voters must run. Repair that first. If this upgrade is the repair, see \"Repair stuck pods\" in docs/operations/kubernetes.md." $stopped (join ", " $down) $quorum $voters) -}}
{{- end -}}
{{- fail (printf "quorum: this upgrade would stop %s at once, and %d of the %d voters must run. Change replicaCount in an upgrade of its own." $stopped $quorum $voters) -}}
{{- end -}}
{{- end -}}
