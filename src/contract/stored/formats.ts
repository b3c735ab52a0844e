/**
 * Everything that Minime stores, and that a later release may therefore find. `test/released/formats` refuses code that
 * writes anything else, and demands a sample and a reader for each entry.
 *
 * A path begins with its place. `*` stands for any part of one name, `**` for any path, and `{a,b}` for either text.
 *
 * | place | where |
 * |---|---|
 * | `console` | the data folder of the console |
 * | `etc`, `state` | `/etc/minime` and `/var/lib/minime` of a host |
 * | `quorum/HOME` | the quorum disk of the host HOME |
 * | `cib` | the documents of a cluster, which a single host keeps in `/var/lib/minime/documents` |
 * | `repository`, `vault` | a repository of backups; a bucket, or the folder of a vault |
 * | `vms` | a folder with the disks of VMs, or a datastore |
 */
export const storedFormats = {
  consoleHosts: 'console/hosts.json',
  consoleSettings: 'console/settings.json',
  consoleOperations: 'console/operations.json',
  consoleSecrets: 'console/secrets.json',
  electronSecrets: 'console/electron/secrets.json',
  windowState: 'console/electron/window.json',
  watchedVaults: 'console/vaults.json',

  hostConfig: 'etc/host.json',
  hostManifest: 'etc/manifest.json',
  deployment: 'etc/deployment.json',
  clusterKey: 'etc/cluster.key',
  dispatchKeys: 'etc/dispatch/*',

  autostart: 'state/autostart.json',
  keptAutostart: 'state/autostart-kept/*',
  awayMark: 'state/away/*',
  backupKey: 'state/backup.key',
  backupMemory: 'state/backups.json',
  copyEntry: 'state/copies/*/*.json',
  diskCopy: 'state/disk-copies/*/*/*',
  engineEvents: 'state/events.log',
  guestHome: 'state/guests/*',
  armedMark: 'state/heartbeat-*.armed',
  events: 'state/history/events.json',
  failoverRecord: 'state/history/*-*.json',
  keptQuorumDisk: 'state/kept-quorum-disks/**',
  knownPlaces: 'state/known-points/places.json',
  knownPoints: 'state/known-points/*/*.json',
  lastRunning: 'state/last-running.json',
  lateMoves: 'state/late-moves.json',
  load: 'state/load/{10,60}.jsonl',
  logbookPage: 'state/logbook/*/*.json',
  metricsSetting: 'state/metrics.json',
  notificationsCopy: 'state/notifications.sealed',
  outbox: 'state/outbox.json',
  outdatedCopy: 'state/outdated-copies/**',
  pause: 'state/pause.json',
  stopTimes: 'state/stop-times.json',
  survivor: 'state/survivor.json',
  pledge: 'state/pledges/*/*.json',
  policyCopy: 'state/policy.json',
  restores: 'state/restores.json',
  selfTest: 'state/self-test.json',
  ownSignature: 'state/signatures/*/*',
  keptSnapshot: 'state/snapshots/*/*.{xml,refused}',
  trials: 'state/trials.json',
  knownSeals: 'state/vaults/*/*.seals-1.json',
  vaultNote: 'state/vaults/*/*/{verified.json,boot.json,screen.png}',
  vmList: 'state/vm-lists/*/*.json',
  watchdogTest: 'state/watchdog-test.json',

  definition: 'quorum/*/{definitions,removed}/*.json',
  runRecord: 'quorum/*/running.json',
  movedVms: 'quorum/*/moved.json',
  guests: 'quorum/*/guests.json',
  failoverJournal: 'quorum/*/failover/journal{,.last}.jsonl',
  diskOwner: 'quorum/*/owner.json',
  diskHolder: 'quorum/*/holder',
  syncMark: 'quorum/*/synced',
  heartbeat: 'vms/.minime-heartbeat-*',

  vmwareState: '{state,quorum/*}/vmware/*/state.json',
  vmwareSeen: '{state,quorum/*}/vmware/*/seen.json',
  vmwareVmx: '{state,quorum/*}/vmware/*/*-*.json',
  vmwareJournal: '{state,quorum/*}/vmware/_failover.json',
  vmwareSiteStop: 'state/vmware/_stop.json',
  workstationMark: 'vms/.minime-*-hosts/*',

  acknowledged: 'cib/acknowledged-*',
  alarm: 'cib/alarm-*',
  backupSettings: 'cib/backups-*',
  diskNote: 'cib/disk-*.*',
  drill: 'cib/drill-*',
  esxiAutostart: 'cib/esxi-autostart-*',
  esxiBoards: 'cib/esxi-boards-*',
  esxiOrders: 'cib/esxi-orders-*',
  failoverLock: 'cib/failover-lock',
  fenceTested: 'cib/fence-tested',
  reportedGap: 'cib/gap-*',
  kvmMoves: 'cib/kvm-moves-*',
  maintenance: 'cib/maintenance-*',
  notifications: 'cib/notifications-*',
  policy: 'cib/policy-*',
  question: 'cib/question-*',
  replicaSettings: 'cib/replicas-*',
  vmwareRestarts: 'cib/restarts-on-vmware-*',
  siteStopOrder: 'cib/site-stop-*',
  sentSummary: 'cib/summary-*',
  unsentRunRecords: 'cib/unsent-run-records-*',
  update: 'cib/update-*',
  ups: 'cib/ups-*',
  vaultSettings: 'cib/vaults-*',
  vmwareSettings: 'cib/vmware-*',
  witnessAlarm: 'cib/witness-lost',

  repositoryMarker: 'repository/repository.json',
  repositoryReadme: 'repository/README.txt',
  pointInUse: 'repository/.in-use/*',
  pointManifest: 'repository/*/*/{manifest.json,manifest.hmac,part.json}',
  pointDisk: 'repository/*/*/*.{raw,qcow2,hashes}',
  pointDomain: 'repository/*/*/domain.xml',
  pointNvram: 'repository/*/*/nvram.fd',
  pointTpm: 'repository/*/*/tpm/**',
  pointDevices: 'repository/*/*/devices.json',
  pointAttached: 'repository/*/*/attached.xml',
  pointMediaList: 'repository/*/*/media/list.json',
  pointMedium: 'repository/*/*/media/*.gz',
  pointObjects: 'repository/*/*/libvirt.json',
  pointSite: 'repository/*/*/site.json',
  pointVmware: 'repository/*/*/vmware/*.{vmx,nvram,vmdk,uuid}',
  pointVerified: 'repository/*/*/verified.json',
  pointKept: 'repository/*/*/keep',
  pointBoot: 'repository/*/*/boot.json',
  pointScreen: 'repository/*/*/screen.png',

  vaultMarker: 'vault/vault.json',
  vaultReadme: 'vault/README.txt',
  vaultSecondReadme: 'vault/README-2.txt',
  vaultNeeds: 'vault/data/*/*/needs.*',
  vaultMark: 'vault/data/damaged/*/*',
  vaultPart: 'vault/data/*/*/*.age',
  vaultSeal: 'vault/seals/*/*.age',
  vaultDraft: 'vault/drafts/*/*/*.age',
  vaultDamage: 'vault/data/*/*/damaged',
  vaultLock: 'vault/**.until',

  replicaSettingsCopy: 'state/replicas/settings.json',
  heldReplica: 'state/replicas/*.held.json',
  replicaSource: 'state/replicas/*.source.json',
  oldDisks: 'state/replicas/*.old.json',
  replicaLog: '{state/replicas,vms/.minime-replicas}/*.log',
  replicaOnDatastore: 'vms/*/minime-replica.json',
  replicaZones: 'vms/*/*.used',
} as const;

export type StoredFormat = keyof typeof storedFormats;

/** These files lie in the same places, but no release needs what another one has left in them. */
export const disposableFiles = [
  'state/{cluster.xml,first-cib.xml,loaded.cil}',
  // It is empty, and only tells systemd of the pause in `pause.json`.
  'state/engine-held',
  // It lasts for one host's turn in an update, which can do without it.
  'state/update-turn.json',
  // Hosts with backup hooks enter anew what they use.
  'cib/backup-users-*',
  'quorum/*/{monitor,tmp/*,**.new}',
  'repository/{.fingerprints,.queue,*/.new-*}/**',
  'vault/probes/*',
] as const;
