apiVersion: v2
name: keyhold
description: A Raft-backed distributed lock and config service
type: application
version: 2.1.0
appVersion: 2.1.0
# From 1.27 on, a StatefulSet replaces a deleted volume claim of a pending pod.
kubeVersion: ">=1.27.0-0"
