# Alert rules for Prometheus. They expect a job named todod that scrapes /metrics on every node.
# Each summary names the section of the manual (../docs) that explains what to do.
groups:
  - name: todod
    rules:
      - alert: TododNoLeader
        expr: sum(todod_raft_leader) < 1 or absent(todod_raft_leader)
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "No node leads, so nothing can be written: see What is wrong."}
      - alert: TododNodeDown
        expr: up{job="todod"} == 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} does not answer: see A node is down."}
      - alert: TododMemberDown
        expr: todod_member_alive == 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.member }} does not answer the leader: see A node is down."}
      - alert: TododMemberBehind
        expr: todod_member_lag_entries > 5000
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.member }} is {{ $value }} log entries behind: see A node does not catch up."}
      - alert: TododSnapshotLoop
        expr: todod_snapshot_loops > 0
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} sends a node all data again and again: see A node does not catch up."}
      - alert: TododDiverged
        expr: todod_diverged == 1
        labels: {severity: critical}
        annotations: {summary: "The nodes have different data, and no majority agrees: see todod status."}
      - alert: TododDiskLow
        expr: todod_disk_low == 1
        labels: {severity: critical}
        annotations: {summary: "The disk of {{ $labels.instance }} is full: see The disk is full."}
      - alert: TododDiskFills
        expr: predict_linear(todod_disk_free_bytes[6h], 86400) < 0
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "The disk of {{ $labels.instance }} is full within a day: see The disk is full."}
      - alert: TododDiskSlow
        expr: todod_disk_slow == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Writes to the disk of {{ $labels.instance }} take over 0.25 s: see The disk stalls."}
      - alert: TododDiskStalled
        expr: todod_disk_stalled == 1
        labels: {severity: critical}
        annotations: {summary: "The disk of {{ $labels.instance }} does not answer: see The disk stalls."}
      - alert: TododSlowCommits
        expr: histogram_quantile(0.99, sum by (le) (rate(todod_commit_seconds_bucket[5m]))) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "One write in a hundred takes over {{ $value }} s: look at the disks and the network between the nodes."}
      - alert: TododErrors
        expr: sum(rate(todod_http_requests_total{class="5xx"}[5m])) / sum(rate(todod_http_requests_total[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $value | humanizePercentage }} of the requests fail: see What is wrong."}
      - alert: TododConnections
        expr: sum by (instance) (rate(todod_http_connections_closed_total{kind=~"stream|new"}[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has too many connections: see Too many connections."}
      - alert: TododDescriptors
        expr: process_open_fds{job="todod"} / process_max_fds{job="todod"} > 0.9
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} runs out of file descriptors: see Too many connections."}
      - alert: TododClock
        expr: abs(todod_clock_offset_seconds) > 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The clock of {{ $labels.instance }} is {{ $value }} s off: set it right (NTP)."}
      - alert: TododGuessing
        expr: sum(increase(todod_sign_ins_total{result!="right"}[1h])) > 50
        labels: {severity: warning}
        annotations: {summary: "{{ $value | humanize }} sign-ins failed in an hour: see Somebody guesses passwords."}
      - alert: TododCertificate
        expr: todod_certificates_late > 0
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} gets no new certificate, and browsers will warn once the old one ends: see todod status."}
      - alert: TododReminders
        # A push subscription that ends is no fault: browsers end theirs all the time.
        expr: >-
          max(todod_reminder_outbox) > 100
          or sum(increase(todod_reminder_deliveries_total{result="given_up"}[1h])) > 0
          or sum(increase(todod_reminder_deliveries_total{result="target_off", kind!="push"}[1h])) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Reminders do not arrive: the log of the leader says which target does not answer."}
      - alert: TododBackup
        # A backup is overdue a day after its time, and never before the last one is two days old.
        expr: >-
          increase(todod_backup_failures_total[1h]) > 0
          or (todod_backup_last_timestamp_seconds > 0) < time() - clamp_min(todod_backup_interval_seconds, 86400) - 86400
        labels: {severity: warning}
        annotations: {summary: "The last scheduled backup of {{ $labels.instance }} failed or is overdue: read the log of that node."}
