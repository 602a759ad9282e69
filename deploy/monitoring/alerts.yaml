# Prometheus alert rules for any number of Keyhold clusters. They assume no job name: each rule takes cluster_id and node_id from
# keyhold_node_info. The runbook annotation is a path in Keyhold's repository.
groups:
  - name: keyhold
    rules:
      # A node that is down has no series. These rules remember it, by carrying their own last value forward.
      - record: cluster:keyhold_last_seen:timestamp
        expr: |
          max by (namespace, job, cluster_id) (
            timestamp(keyhold_node_info) or last_over_time(cluster:keyhold_last_seen:timestamp[2d])
          ) > time() - 30 * 86400

      - record: cluster:keyhold_first_seen:timestamp
        expr: |
          min by (namespace, job, cluster_id) (
            timestamp(keyhold_node_info) or last_over_time(cluster:keyhold_first_seen:timestamp[2d])
          ) and cluster:keyhold_last_seen:timestamp

      # Only the latest node at each target, because a restore or a lost disk changes the ids.
      - record: instance:keyhold_last_seen:timestamp
        expr: |
          topk by (namespace, job, instance) (
            1, timestamp(keyhold_node_info) or last_over_time(instance:keyhold_last_seen:timestamp[2d])
          ) and on (namespace, job, instance) up

      # A cluster that appeared in the same job after this one was last seen has replaced it.
      - alert: KeyholdClusterDown
        expr: |
          group by (namespace, cluster_id) (
            cluster:keyhold_last_seen:timestamp
            >= on (namespace, job) group_left max by (namespace, job) (cluster:keyhold_first_seen:timestamp)
          ) unless group by (namespace, cluster_id) (keyhold_node_info)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'No node of cluster {{ $labels.cluster_id }} can be scraped.'
          runbook: docs/operations/troubleshooting.md#a-node-is-down

      - alert: KeyholdNodeDown
        expr: |
          instance:keyhold_last_seen:timestamp
          and on (namespace, job, instance) up == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.node_id }} of cluster {{ $labels.cluster_id }} cannot be scraped.'
          runbook: docs/operations/troubleshooting.md#a-node-is-down

      - alert: KeyholdNoLeader
        expr: |
          max by (namespace, cluster_id) (
            keyhold_raft_has_leader
            * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
          ) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Cluster {{ $labels.cluster_id }} has no leader, so writes fail.'
          runbook: docs/operations/troubleshooting.md#no-leader

      - alert: KeyholdClusterNotReady
        expr: |
          group by (namespace, cluster_id) (
            keyhold_node_info and on (namespace, job, instance) keyhold_raft_has_leader == 1
          ) unless group by (namespace, cluster_id) (
            keyhold_node_info unless on (namespace, job, instance) keyhold_not_ready == 1
          )
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Cluster {{ $labels.cluster_id }} has a leader, but no node is ready to serve clients.'
          runbook: docs/operations/troubleshooting.md#a-node-is-not-ready

      # The reason is no label of these alerts, because each change of it would restart the five minutes.
      - alert: KeyholdNodeNotReady
        expr: |
          keyhold_node_info and on (namespace, job, instance) keyhold_not_ready == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.node_id }} of cluster {{ $labels.cluster_id }} is not ready.'
          runbook: docs/operations/troubleshooting.md#a-node-is-not-ready

      - alert: KeyholdNodeWaiting
        expr: |
          max without (reason) (keyhold_not_ready) == 1
          unless on (namespace, job, instance) keyhold_node_info
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The node at {{ $labels.instance }} has not formed or joined a cluster.'
          runbook: docs/operations/troubleshooting.md#a-node-is-not-ready

      - alert: KeyholdPeerDown
        expr: |
          (keyhold_members - 1 - keyhold_peers_connected > 0)
          * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.node_id }} of cluster {{ $labels.cluster_id }} cannot reach {{ $value }} of its peers.'
          runbook: docs/operations/troubleshooting.md#a-peer-is-unreachable

      - alert: KeyholdFrequentLeaderChanges
        expr: |
          max by (namespace, cluster_id) (
            increase(keyhold_raft_leader_changes_total[15m])
            * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
          ) > 6
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Cluster {{ $labels.cluster_id }} has had {{ $value | printf "%.0f" }} leaders in 15 minutes.'
          runbook: docs/operations/troubleshooting.md#the-leader-changes-often

      - alert: KeyholdMemberLagging
        expr: |
          max by (namespace, cluster_id, member) (
            (keyhold_member_lag_entries > 1000 or keyhold_member_lag_entries and keyhold_member_lagging == 1)
            * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
          )
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Member {{ $labels.member }} of cluster {{ $labels.cluster_id }} is {{ $value | humanize }} log entries behind.'
          runbook: docs/operations/troubleshooting.md#a-member-lags

      - alert: KeyholdWritesFailing
        expr: |
          sum by (namespace, cluster_id) (
            rate(keyhold_proposal_failures_total[5m])
            * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
          ) / sum by (namespace, cluster_id) (
            rate(keyhold_proposals_total[5m])
            * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
          ) > 0.05
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: '{{ $value | humanizePercentage }} of the writes to cluster {{ $labels.cluster_id }} fail.'
          runbook: docs/operations/troubleshooting.md#writes-fail

      - alert: KeyholdSlowCommits
        expr: |
          (histogram_quantile(0.99, rate(keyhold_commit_duration_seconds_bucket[5m])) > 0.5)
          * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.node_id }} of cluster {{ $labels.cluster_id }} needs {{ $value | humanizeDuration }} for a write (99th percentile).'
          runbook: docs/operations/troubleshooting.md#writes-are-slow

      - alert: KeyholdSlowDisk
        expr: |
          (histogram_quantile(0.99, rate(keyhold_log_fsync_duration_seconds_bucket[5m])) > 0.1)
          * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.node_id }} of cluster {{ $labels.cluster_id }} needs {{ $value | humanizeDuration }} for an fsync (99th percentile).'
          runbook: docs/operations/troubleshooting.md#writes-are-slow

      - alert: KeyholdOverloaded
        expr: |
          (rate(keyhold_requests_shed_total[5m]) > 0)
          * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.node_id }} of cluster {{ $labels.cluster_id }} sheds {{ $value | humanize }} requests a second.'
          runbook: docs/operations/troubleshooting.md#a-node-is-overloaded

      - alert: KeyholdConnectionLimit
        expr: |
          (rate(keyhold_connections_over_limit_total[5m]) > 0)
          * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.node_id }} of cluster {{ $labels.cluster_id }} rejects new clients at a connection limit.'
          runbook: docs/operations/troubleshooting.md#a-node-is-overloaded

      - alert: KeyholdQuotaNearlyFull
        expr: |
          max by (namespace, cluster_id) (
            keyhold_state_bytes / keyhold_state_bytes_max
            * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
          ) > 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Cluster {{ $labels.cluster_id }} uses {{ $value | humanizePercentage }} of its storage quota.'
          runbook: docs/operations/troubleshooting.md#the-quota-is-exceeded

      - alert: KeyholdDiskNearlyFull
        expr: |
          (
            keyhold_disk_free_bytes < clamp(keyhold_disk_size_bytes / 10, 256 * 2^20, 10 * 2^30)
            and keyhold_disk_free_bytes < keyhold_disk_size_bytes / 2
          )
          * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.node_id }} of cluster {{ $labels.cluster_id }} has {{ $value | humanize1024 }}B left on its data disk.'
          runbook: docs/operations/troubleshooting.md#the-disk-is-full

      - alert: KeyholdQuarantined
        expr: |
          (keyhold_quarantined == 1)
          * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.node_id }} of cluster {{ $labels.cluster_id }} has lost data and does not vote.'
          runbook: docs/operations/troubleshooting.md#data-is-corrupted

      - alert: KeyholdStateMismatch
        expr: |
          (keyhold_state_mismatch == 1)
          * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
        labels:
          severity: critical
        annotations:
          summary: 'Node {{ $labels.node_id }} of cluster {{ $labels.cluster_id }} has a different state than other replicas.'
          runbook: docs/operations/troubleshooting.md#replicas-differ

      # Not increase(): a node that catches up can skip an entry before its first scrape.
      - alert: KeyholdEntrySkipped
        expr: |
          (keyhold_entries_skipped_total > 0)
          * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
        labels:
          severity: critical
        annotations:
          summary: 'Node {{ $labels.node_id }} of cluster {{ $labels.cluster_id }} has skipped a committed entry that it could not read.'
          runbook: docs/operations/troubleshooting.md#replicas-differ

      - alert: KeyholdStateRepaired
        expr: |
          (increase(keyhold_state_repairs_total[1h]) > 0)
          * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.node_id }} of cluster {{ $labels.cluster_id }} had a wrong state, which a snapshot has replaced.'
          runbook: docs/operations/troubleshooting.md#replicas-differ

      - alert: KeyholdBackupsUnconfirmed
        expr: |
          (keyhold_backups_unconfirmed > 2)
          * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
        for: 2h
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.node_id }} of cluster {{ $labels.cluster_id }} has {{ $value }} backups whose state no majority has confirmed.'
          runbook: docs/operations/troubleshooting.md#replicas-differ

      - alert: KeyholdRivalStore
        expr: |
          max by (namespace, cluster_id) (
            keyhold_backup_rival_stores
            * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
          ) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'Another store uses the backup location of cluster {{ $labels.cluster_id }}, and both may grant the same lock.'
          runbook: docs/operations/troubleshooting.md#two-stores-are-live

      - alert: KeyholdForeignPeer
        expr: |
          (keyhold_foreign_peers > 0)
          * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'Node {{ $labels.node_id }} of cluster {{ $labels.cluster_id }} is in contact with a node of another cluster.'
          runbook: docs/operations/troubleshooting.md#a-node-belongs-to-another-cluster

      - alert: KeyholdCertificateExpiring
        expr: |
          (keyhold_certificate_days_left < 14)
          * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.node_id }} of cluster {{ $labels.cluster_id }} has a certificate with {{ $value }} days left.'
          runbook: docs/operations/troubleshooting.md#a-certificate-expires

      - alert: KeyholdTokenExpiring
        expr: |
          (keyhold_tokens_expiring > 0)
          * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.node_id }} of cluster {{ $labels.cluster_id }} has clients whose tokens expire within 14 days.'
          runbook: docs/operations/troubleshooting.md#a-token-expires

      - alert: KeyholdBackupOverdue
        expr: |
          abs(time() - max by (namespace, cluster_id) (
            keyhold_backup_last_success_timestamp_seconds
            * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
          )) > 2 * max by (namespace, cluster_id) (
            keyhold_backup_interval_seconds
            * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
          )
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Cluster {{ $labels.cluster_id }} has no backup from the last two backup intervals, or its newest is dated in the future.'
          runbook: docs/operations/troubleshooting.md#backups-are-overdue

      - alert: KeyholdMasterKeysDiffer
        expr: |
          count by (namespace, cluster_id) (
            group by (namespace, cluster_id, key_id) (
              keyhold_encryption_key_info
              * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
            )
          ) > 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The nodes of cluster {{ $labels.cluster_id }} have different master keys, so some cannot write backups.'
          runbook: docs/operations/encryption.md#members-have-different-keys

      # One alert for each job, with the label job_name. The second half covers the jobs that the scrape does not name,
      # because its token lacks read:lock.
      - alert: KeyholdJobUnhealthy
        expr: |
          max by (namespace, cluster_id, job_name, health) (
            (
              keyhold_job_health{health!="ok"}
              or (
                keyhold_jobs{health!="ok"} > 0
                unless on (namespace, job, instance, health)
                  keyhold_jobs <= on (namespace, job, instance, health)
                    count by (namespace, job, instance, health) (keyhold_job_health)
              )
            )
            * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ if $labels.job_name }}The job {{ $labels.job_name }} of cluster {{ $labels.cluster_id }} is {{ $labels.health }}.
            {{- else }}Cluster {{ $labels.cluster_id }} has {{ $value }} scheduled jobs that are {{ $labels.health }}.
            To name them, grant read:lock to the token of Prometheus.{{ end }}
          runbook: docs/operations/troubleshooting.md#a-job-is-unhealthy

      - alert: KeyholdValueRejected
        expr: |
          sum by (namespace, cluster_id) (
            keyhold_clients_rejecting
            * on (namespace, job, instance) group_left (cluster_id, node_id) keyhold_node_info
          ) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Cluster {{ $labels.cluster_id }} has {{ $value }} clients that reject a stored value.'
          runbook: docs/operations/troubleshooting.md#clients-reject-a-value
