# Alert rules for the metrics of Minime, as "vmcl metrics --alert-rules" prints them.
groups:
  - name: minime
    rules:
      - alert: MinimeMetricsStale
        expr: 'time() - minime_metrics_timestamp_seconds > 600'
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'The metrics of {{ $labels.instance }} are not renewed. See systemctl status minime-agent there.'
      - alert: MinimeMetricsMissing
        expr: 'max_over_time(minime_metrics_timestamp_seconds[1d]) unless minime_metrics_timestamp_seconds'
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} no longer reports metrics of Minime.'
      - alert: MinimeStateUnreadable
        expr: 'minime_section_up == 0'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} cannot read its section {{ $labels.section }}. Run vmcl status there.'
      - alert: MinimeHypervisorDown
        expr: 'minime_hypervisor_up == 0'
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'libvirt does not answer on {{ $labels.instance }}.'
      - alert: MinimeEngineDown
        expr: 'minime_engine_up == 0'
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'Corosync does not run on {{ $labels.instance }}.'
      - alert: MinimeNoQuorum
        expr: 'minime_quorate == 0'
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} has no quorum, so it starts no VMs.'
      - alert: MinimeHostOffline
        expr: 'minime_host_online == 0'
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} does not see {{ $labels.host }} in the cluster.'
      - alert: MinimeLinkDown
        expr: 'minime_link_up == 0 and ignoring (link) minime_host_online == 1'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Heartbeat link {{ $labels.link }} from {{ $labels.instance }} to {{ $labels.host }} is down.'
      - alert: MinimeVmDown
        expr: 'minime_vm_wanted == 1 and minime_vm_running == 0'
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.vm }} should run, but does not. Run vmcl check on {{ $labels.instance }}.'
      - alert: MinimeVmUnprotected
        expr: 'minime_vm_protected == 0'
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.vm }} could not start on another host.'
      - alert: MinimeBackupLate
        expr: 'minime_backup_late{kind="backup"} == 1 or minime_backup_failures{kind="backup"} >= 3'
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.vm }} has no recent restore point in {{ $labels.repository }}.'
      - alert: MinimeBackupDamaged
        expr: 'minime_backup_damaged == 1'
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: 'The last restore point of {{ $labels.vm }} in {{ $labels.repository }} is damaged.'
      - alert: MinimeRepositoryDown
        expr: 'minime_repository_up == 0'
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} cannot use the repository {{ $labels.repository }}.'
      - alert: MinimeRepositoryNearlyFull
        expr: 'minime_repository_free_bytes / minime_repository_size_bytes < 0.1'
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: 'Less than 10 % of the repository {{ $labels.repository }} is free.'
      - alert: MinimeError
        expr: 'minime_problems{level="error", id!~"hypervisor-unreachable|engine-stopped|not-quorate|member-offline|link-down|vms-stay-down|vms-paused|vm-crashed|vms-unprotected|vms-not-backed-up|backup-damaged|backup-repository-unusable"} > 0'
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} reports the error {{ $labels.id }}. Run vmcl check there.'
      - alert: MinimeWarning
        expr: 'minime_problems{level="warning", id!~"hypervisor-unreachable|engine-stopped|not-quorate|member-offline|link-down|vms-stay-down|vms-paused|vm-crashed|vms-unprotected|vms-not-backed-up|backup-damaged|backup-repository-unusable"} > 0'
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} reports the warning {{ $labels.id }}. Run vmcl check there.'
