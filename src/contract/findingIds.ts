// biome-ignore-all format: one ID in each line would make this list six screens long

import type { ImportFindingId } from './finding-ids/imports.ts';
import type { NotificationFindingId } from './finding-ids/notifications.ts';
import type { RestoreFindingId } from './finding-ids/restores.ts';

/** The checks of a deployment, before and after it. One that cannot finish is a finding of its own. */
export type CheckName =
  | `folder${string}`
  | 'firewall' | 'migration' | 'witness'
  | 'access' | 'addresses' | 'cables' | 'choices' | 'clocks' | 'devices' | 'dispatch'
  | 'distribution' | 'existing' | 'fence-agent' | 'fence-devices' | 'files' | 'heartbeat' | 'hypervisor'
  | 'identity' | 'mount' | 'packages' | 'port' | 'round-trip' | 'session' | 'space'
  | 'state' | 'times' | 'trial' | 'watchdog';

/**
 * Every kind of finding. Programs go by these, so none is ever renamed or removed. The schema accepts others too: a newer
 * host may report one that this console does not know.
 */
export type FindingId =
  | `${CheckName}-failed`
  | ImportFindingId | NotificationFindingId | RestoreFindingId
  | 'access' | 'acknowledged-newer' | 'address-missing' | 'addresses' | 'agent-not-running'
  | 'autostart-not-taken-over' | 'autostart-unreadable' | 'backup-damaged' | 'backup-disk-not-mounted'
  | 'backup-does-not-boot' | 'backup-repository-full-soon' | 'backup-repository-unusable'
  | 'backup-settings-unreadable' | 'backup-beside-vms' | 'backup-job-idle' | 'backup-job-lost-vms' | 'backup-no-job'
  | 'backup-vms-foreign' | 'backup-vms-in-no-job' | 'backup-vms-passed-over' | 'backup-vms-waiting'
  | 'foreign-vms-unknown' | 'host-not-judged' | 'notifications-off' | 'vms-reported-down'
  | 'vms-on-host-in-maintenance'
  | 'vms-not-autostarted' | 'vms-state-unknown' | 'vms-untried' | 'vmware-vms-halted'
  | 'autostart-withheld' | 'confinement-rules-missing'
  | 'access-denied' | 'migration-blocked' | 'migration-ports' | 'ports-to-open' | 'storage-heartbeat' | 'storage-heartbeat-unheard'
  | 'copies-unchecked' | 'copies-unreadable' | 'copy-disputed' | 'copy-outdated' | 'copy-outdated-lost' | 'copy-outdated-runs' | 'order-interrupted'
  | 'vault-at-risk' | 'vault-copies-stopped' | 'vault-data-missing' | 'vault-lock-ends' | 'vault-not-watched' | 'vault-touched'
  | 'backup-hook-failed' | 'backup-hook-refused' | 'backup-hooks-differ' | 'backup-not-encrypted' | 'restore-points-lost'
  | 'backup-disks-left-out' | 'backup-prune-waits' | 'cannot-change' | 'choices' | 'clashing-names'
  | 'clock-not-synchronised' | 'clock-skew'
  | 'clocks' | 'corosync-conf-unparsable' | 'corosync-no-answer' | 'data-folder-in-use'
  | 'definition-kept-hidden' | 'definition-kept-many' | 'definition-missing' | 'definition-newer'
  | 'definition-not-handed-over' | 'definition-not-read' | 'definition-refused' | 'definition-tampered'
  | 'definition-unreadable' | 'definitions-outdated' | 'definitions-unreadable' | 'device'
  | 'device-chosen-twice' | 'device-differs' | 'device-holds-data' | 'device-in-use' | 'device-missing'
  | 'device-unsuitable' | 'disk-full' | 'dispatch' | 'dispatch-blocked' | 'dispatch-port' | 'distribution'
  | 'drill-as-expected' | 'drill-no-fencing' | 'drill-no-quorum' | 'drill-otherwise'
  | 'drill-poison-pill-unreadable' | 'drill-result' | 'drill-returned-first' | 'duplicate-address'
  | 'duplicate-host' | 'duplicate-machine-id' | 'duplicate-name' | 'engine-down' | 'engine-in-maintenance'
  | 'engine-not-running' | 'engine-not-stopped' | 'engine-stopped' | 'facts-not-published'
  | 'failover-broken-off' | 'failover-continued' | 'failover-disk-unreadable' | 'failover-fencing-unproved'
  | 'failover-home-alive' | 'failover-home-silent' | 'failover-host-alive' | 'failover-host-runs-on'
  | 'failover-left-by-policy' | 'failover-peer-silent' | 'failover-step-failed' | 'failover-waits-for-disk'
  | 'failover-waits-for-fencing' | 'failover-waits-for-owner' | 'failover-waits-for-rejoin'
  | 'failover-waits-for-word' | 'fence-agent' | 'fence-agent-fails' | 'fence-agent-missing' | 'fence-device'
  | 'fence-test-failed' | 'fence-watchdog' | 'fenced' | 'fencing-disabled' | 'fencing-failed'
  | 'fencing-missing' | 'fencing-never-tested' | 'file-changed' | 'file-damaged' | 'file-missing'
  | 'file-mode' | 'file-newer' | 'file-replaced' | 'files' | 'files-newer' | 'foreign-cluster'
  | 'heartbeat-blocked' | 'heartbeat-link' | 'heartbeat-not-tested' | 'heartbeat-shorter-token'
  | 'heartbeat-slow' | 'heartbeat-time' | 'heartbeat-unreachable' | 'host-awaits-admin' | 'host-config-broken'
  | 'host-disconnected' | 'host-failed' | 'host-figures-unknown' | 'host-left-in-maintenance'
  | 'host-leaves-vms-down' | 'host-left-out' | 'host-not-back' | 'host-not-cleaned' | 'host-not-removed' | 'host-program'
  | 'host-program-missing' | 'host-program-version' | 'host-stays-in-maintenance' | 'host-unreachable'
  | 'hypervisor' | 'hypervisor-down' | 'hypervisor-unreachable' | 'identity' | 'image-holds-data'
  | 'journal-not-written' | 'journal-tampered' | 'left-over-resources' | 'link-down' | 'link-up'
  | 'member-changed' | 'member-claimed-twice' | 'member-maintenance' | 'member-missing' | 'member-offline'
  | 'member-pending' | 'member-standby' | 'member-unclean' | 'member-unconfirmed' | 'member-unidentified'
  | 'member-unlisted' | 'member-unproven' | 'members-not-restored' | 'membership' | 'mount' | 'mount-too-old'
  | 'moved-not-read' | 'moved-unusable' | 'no-cluster' | 'no-fencing' | 'no-links' | 'no-quorum'
  | 'no-quorum-disk' | 'no-root-rights' | 'no-watchdog'
  | 'node-own' | 'node-stream' | 'node-too-old' | 'node-upgrade' | 'not-quorate' | 'not-undone'
  | 'nothing-to-take-over' | 'one-link-only' | 'our-cluster'
  | 'pacemaker-no-answer' | 'pacemaker-stopped' | 'package-unavailable' | 'packages' | 'packages-kept'
  | 'partition' | 'poison-pill' | 'poison-pill-initialised' | 'poison-pill-of-others' | 'poison-pill-pending'
  | 'poison-pill-slot' | 'poison-pill-slow' | 'poison-pill-time' | 'poison-pill-unreadable'
  | 'policy-group-contradiction' | 'policy-group-too-small' | 'policy-not-read'
  | 'policy-preferred-not-allowed' | 'policy-unreadable' | 'policy-vm-listed-twice' | 'port-in-use' | 'quorum'
  | 'quorum-disk' | 'quorum-disk-away' | 'quorum-disk-full' | 'quorum-disk-kept' | 'quorum-disk-mounted-twice'
  | 'quorum-disk-no-answer' | 'quorum-disk-not-here' | 'quorum-disk-not-home' | 'quorum-disk-not-mounted'
  | 'quorum-disk-read-only' | 'quorum-disk-unattended' | 'quorum-disk-was-old' | 'quorum-disk-write-failed'
  | 'quorum-image' | 'readiness-failed' | 'readiness-no-quorum' | 'readiness-no-room'
  | 'readiness-policy-unknown' | 'rejoin-waits-for-hosts' | 'rejoin-waits-for-hypervisor' | 'resource-failed'
  | 'restore-points-not-copied' | 'returned' | 'round-trip' | 'round-trip-failed'
  | 'run-record-unusable' | 'sbd-no-answer' | 'section-backups' | 'section-cluster' | 'section-failover'
  | 'secrets-exposed' | 'secrets-moved' | 'self-test-failed'
  | 'section-history' | 'section-load' | 'section-not-understood' | 'section-policy' | 'section-quorumDisks'
  | 'section-replicas' | 'section-system' | 'section-trials' | 'section-unreadable' | 'section-vms' | 'serial-cable'
  | 'serial-cable-ends' | 'serial-cable-silent' | 'serial-heartbeat-down' | 'serial-port-unfit'
  | 'shared-folder' | 'shared-folder-differs' | 'shared-folder-missing' | 'shared-folder-not-mounted'
  | 'shared-folder-not-writable' | 'shared-folder-served' | 'shared-folder-squashed'
  | 'shorter-watchdog-timeout' | 'silent-host-may-run-vms' | 'single-link' | 'software-watchdog' | 'space'
  | 'split-brain' | 'ssh-config-not-followed' | 'stale-copy-kept' | 'stale-copy-not-removed' | 'start-timeout-short'
  | 'storage-heartbeat-not-written' | 'storage-heartbeat-off' | 'storage-lease' | 'storage-locks'
  | 'storage-locks-never-end' | 'storage-locks-not-seen' | 'storage-locks-not-tried' | 'sync-failed'
  | 'sync-newer' | 'sync-too-old' | 'system-disk-full' | 'system-disk-nearly-full' | 'system-disk-read-only'
  | 'timeouts-do-not-fit' | 'trial-start' | 'unencrypted-heartbeat' | 'uneven-links'
  | 'unparsable-corosync-conf' | 'unreachable' | 'unsupported-distribution' | 'untested-distribution'
  | 'autostart-taken-over' | 'unattended-upgrades' | 'unattended-upgrades-unknown'
  | 'virtual-ip-away' | 'virtual-ip-down' | 'vm-acceleration-missing' | 'vm-adapted' | 'vm-autostart'
  | 'vm-base-image-local' | 'vm-bridge-missing' | 'vm-brings-hosts-down' | 'vm-card-missing'
  | 'fenced-by-admin' | 'witness-lost' | 'witness-needed' | 'witness-rule-outdated' | 'witness-unfit'
  | 'ha-paused' | 'ha-pause-overdue' | 'ha-pause-incomplete' | 'ha-pause-host-silent' | 'ha-pause-vms-wait'
  | 'ha-pause-vms-down' | 'ha-pause-vmware-unwatched' | 'ha-pause-host-left-behind'
  | 'site-stopping' | 'site-stop-too-long' | 'failover-waits-for-site' | 'hosts-left-out'
  | 'witness-delay' | 'witness-not-cleaned' | 'witness-version'
  | 'change-unfinished' | 'host-taken-as-off' | 'watchdog-awaits-third'
  | 'replica-untidy' | 'vm-bitmap-in-the-way' | 'vm-disk-failed'
  | 'guest-hung' | 'uplink-no-carrier' | 'vmware-vm-hung'
  | 'replica-at-risk' | 'replica-unused' | 'vm-replica-copying' | 'vm-replica-missing' | 'vm-replica-old'
  | 'vm-cpu-differs' | 'vm-crashed' | 'vm-disk-local' | 'vm-disk-unknown' | 'vm-ends-again' | 'vm-file-local'
  | 'vm-host-device' | 'vm-host-thing' | 'vm-lock-never-ends' | 'vm-machine-missing' | 'vm-medium-local'
  | 'vm-network-missing' | 'vm-not-proved' | 'vm-not-restarted' | 'vm-not-started-again' | 'vm-not-understood'
  | 'vm-running-twice' | 'vm-runs-twice' | 'vm-runs-with-damaged-data' | 'vm-storage-full'
  | 'vm-storage-silent' | 'vm-tpm-passthrough' | 'vm-transient' | 'vm-trial-failed' | 'vm-trials-failed'
  | 'vm-unreadable' | 'vms-not-backed-up' | 'vms-paused' | 'vms-stay-down' | 'vms-unprotected' | 'watchdog'
  | 'vmware-disk-nonpersistent' | 'vmware-disk-shared' | 'vmware-encrypted'
  | 'vmware-move-differs' | 'vmware-move-not-compared' | 'vmware-restart-failed' | 'vmware-restart-pending'
  | 'vmware-other-processor' | 'vmware-tpm' | 'vmware-disk-serial'
  | 'vmware-autostart-unproved' | 'vmware-locks-unproved' | 'vmware-vcenter'
  | 'section-vmware' | 'vmware-disk-left-out' | 'vmware-files-not-copied' | 'vmware-host-silent' | 'vmware-leftover'
  | 'vmware-move-failed' | 'vmware-probe-failed' | 'vmware-same-uuid' | 'vmware-version' | 'vmware-vm-asks'
  | 'vmware-vm-invalid' | 'vmware-vm-snapshots' | 'vmware-vm-twice' | 'vmware-vm-unconsolidated'
  | 'vmware-autostart-stuck' | 'vmware-no-keeper' | 'vmware-vms-unseen' | 'vmware-waits-for-site'
  | 'vmware-journal-not-saved' | 'vmware-keeper-alone' | 'vmware-keeper-inside' | 'vmware-no-point'
  | 'vmware-stop-planned' | 'vmware-storage-lost' | 'vmware-vms-down' | 'vmware-not-removed' | 'vmware-tool-missing'
  | 'vmware-no-room' | 'vmware-rule-outdated' | 'vmware-vm-outside' | 'vmware-vm-unsupported' | 'vmware-vm-untracked'
  | 'watchdog-missing' | 'watchdog-needs-three' | 'watchdog-taken' | 'watchdog-timeout-too-long'
  | 'watchdog-timeout-too-short' | 'watchdog-not-tested' | 'watchdog-test-failed' | 'watchdog-tested'
  | 'update-paused' | 'update-stopped' | 'update-unreadable'
  | 'wrong-cluster';

/** The first words of an ID, or all of them. */
type Family<Id extends string = FindingId> = Id extends `${infer First}-${infer Rest}` ? First | `${First}-${Family<Rest>}` : Id;
export type FindingFamily = Family;

/** True if the ID begins with the words of one of these families. One that no ID has does not compile. */
export const isOfFamily = (id: FindingId, ...families: readonly FindingFamily[]): boolean =>
  families.some((family) => `${id}-`.startsWith(`${family}-`));
