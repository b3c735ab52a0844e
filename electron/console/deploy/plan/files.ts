import { createHash } from 'node:crypto';
import { usesSbd } from '../../../../src/contract/deployment/deployment.ts';
import { type Manifest, manifestSchema } from '../../../../src/contract/host-api/manifest.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { formatCorosyncConf } from '../corosync-conf/format.ts';
import { existingCluster } from '../facts/existingCluster.ts';
import { refuseForeign } from '../facts/foreignCluster.ts';
import type { Probe } from '../facts/probe.ts';
import { HOST_UNITS, type HostResources } from '../hostFiles.ts';
import { formatRecord, type Intent, recordPath } from '../record.ts';
import { askAdminFiles } from './askAdmin.ts';
import { AUTHKEY, type Design, isJoining, ownCluster } from './design.ts';
import { dispatchFiles, dispatchOf, hostMadeFiles } from './dispatch.ts';
import type { Inspection } from './inspection.ts';
import { quorumDiskSource } from './quorumDisks.ts';
import type { Retired } from './retired.ts';
import { formatSbdConfig } from './sbd/sbdConfig.ts';
import { watchdogFiles } from './sbd/watchdog.ts';
import { sharingNothingFiles } from './sharingNothing.ts';
import type { PlannedFile } from './step.ts';

export const COROSYNC_CONF = '/etc/corosync/corosync.conf';

/** The files of one host, in the order in which they are installed. Its manifest lists them. */
export function filesOf(plan: Design, host: Inspection): PlannedFile[] {
  const { spec, secrets } = plan;
  const own = plan.confNodes.find((node) => node.name === host.node.name);
  if (own === undefined) throw new RangeError(`${host.node.name} is not a host of this deployment.`);
  const encrypted = spec.transport.kind === 'knet';
  return [
    {
      ...text(
        'Write the heartbeat configuration',
        COROSYNC_CONF,
        '0644',
        formatCorosyncConf(spec, plan.confNodes, own),
      ),
      // Installing packages may have taken minutes.
      guard: stillFree(plan, host),
    },
    ...(encrypted
      ? [secret('Write the key of the heartbeat', AUTHKEY, secrets.authkey, '256 random bytes')]
      : []),
    ...askAdminFiles(spec),
    ...sharingNothingFiles(spec),
    ...(!usesSbd(spec.fencing)
      ? []
      : [
          text(
            'Write the configuration of SBD',
            host.distribution.sbdConfig,
            '0644',
            formatSbdConfig(spec.fencing, plan.timing, { nodeName: host.node.name, hostname: host.hostname }),
          ),
        ]),
    ...watchdogFiles(spec, host),
    // First: a host that is configured but has no record would count as a member of another cluster.
    record(plan, host),
    text('Write what this host knows of the cluster', hostPaths.hostConfig, '0600', hostConfig(plan, host)),
    secret(
      'Write the key that definitions are signed with',
      hostPaths.clusterKey,
      secrets.clusterKey,
      '32 random bytes',
    ),
    ...dispatchFiles(plan, host),
    ...resourceFiles(plan.resources),
  ];
}

export const resourceFiles = ({ files, version }: HostResources): PlannedFile[] =>
  files.map((file) => ({
    title: `Install ${file.path}`,
    ...file,
    ...(file.path === hostPaths.program
      ? { shown: null, summary: `The host program, version ${version}` }
      : { shown: file.bytes.toString('utf8') }),
  }));

/** Rejects with `conflict` if another admin has added this host to a cluster in the meantime. */
export const stillFree =
  (plan: Design, { node }: Inspection) =>
  async (probe: Probe): Promise<void> =>
    refuseForeign(node.name, await existingCluster(probe), ownCluster(plan));

/**
 * Lists what deployment installs on this host. It is written first, so that the remains of an interrupted
 * deployment can be removed. Checksums of files whose content is not known yet are added later.
 */
export function manifestOf(
  plan: Design,
  host: Inspection,
  files: readonly PlannedFile[],
  /** Listed too until it is removed, so that an interrupted update finds it again. */
  retired: Retired = { files: [], units: [] },
): PlannedFile {
  const before = host.existing.manifest;
  const installed = installedBy(plan, host, files);
  return manifestFile({
    format: 1,
    clusterId: plan.clusterId,
    vmclVersion: plan.resources.version,
    writtenAt: Date.now(),
    files: [...installed.files, ...retired.files],
    packages: [...new Set([...(before?.packages ?? []), ...host.packages.added])].toSorted(),
    units: [...installed.units, ...retired.units],
  });
}

export function manifestFile(manifest: Manifest): PlannedFile {
  return {
    title: 'Write the list of what is installed',
    path: hostPaths.manifest,
    mode: '0600',
    bytes: Buffer.from(`${JSON.stringify(manifest, null, 2)}\n`),
    shown: null,
    summary: `Files, packages (${manifest.packages.length}) and units that "Remove cluster" takes off again`,
    same: (there) => sameManifest(there, manifest),
  };
}

export const installedBy = (
  plan: Design,
  host: Inspection,
  files: readonly PlannedFile[],
): Pick<Manifest, 'files' | 'units'> => ({
  files: [...listedFiles(files), ...hostMadeFiles(plan, host)],
  units: [...HOST_UNITS, ...engineUnits(plan)],
});

export const listedFiles = (files: readonly PlannedFile[]): Manifest['files'] =>
  files.map(({ path, bytes, mode }) => ({
    path,
    ...(bytes === null ? {} : { sha256: sha256(bytes) }),
    mode,
  }));

const sha256 = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex');

export function engineUnits(plan: Pick<Design, 'spec'>): string[] {
  const sbd = usesSbd(plan.spec.fencing) ? ['sbd.service'] : [];
  return [
    'corosync.service',
    'pacemaker.service',
    ...sbd,
    ...(plan.spec.witness === undefined ? [] : ['corosync-qdevice.service']),
  ];
}

/** Ignores the time of writing. */
function sameManifest(there: Buffer, wanted: Manifest): boolean {
  try {
    const parsed = manifestSchema.parse(JSON.parse(there.toString('utf8')));
    return JSON.stringify({ ...parsed, writtenAt: 0 }) === JSON.stringify({ ...wanted, writtenAt: 0 });
  } catch {
    // Not a valid manifest, so it is written again.
    return false;
  }
}

function hostConfig(plan: Design, host: Inspection): string {
  const { fencing } = plan.spec;
  return `${JSON.stringify(
    {
      format: 1,
      clusterId: plan.clusterId,
      clusterName: plan.spec.clusterName,
      nodeName: host.node.name,
      quorumDisks: plan.spec.hosts.map(({ nodeName }) => ({
        home: nodeName,
        kind: plan.spec.quorumDisks.kind,
        source: quorumDiskSource(plan.spec, nodeName),
      })),
      fencing: {
        method: fencing.method === 'manual' ? 'agent' : fencing.method,
        devices: fencing.method === 'sbd-disk' ? fencing.devices : [],
      },
      dispatch: dispatchOf(plan.spec),
      sharedFolders: plan.spec.sharedFolders,
      serialCables: plan.spec.serialCables,
      awaitsThirdVote: (fencing.method === 'manual' && fencing.insteadOf !== undefined) || undefined,
      unfinishedChange: intentOn(plan, host)?.title,
    },
    null,
    2,
  )}\n`;
}

/** A host that fails to join keeps its files, and must not report a change that the members have undone. */
const intentOn = (plan: Design, { node }: Inspection): Intent | undefined =>
  isJoining(plan, node) ? undefined : plan.intent;

function record(plan: Design, host: Inspection): PlannedFile {
  const content = formatRecord({
    format: 1,
    clusterId: plan.clusterId,
    nodeIds: plan.nodeIds,
    spec: plan.spec,
    change: intentOn(plan, host),
  });
  const hidesSecrets = plan.spec.fencing.method === 'agent';
  return {
    ...text('Write what was chosen', recordPath, '0600', content),
    ...(hidesSecrets
      ? { shown: null, summary: 'The choices made here, with the parameters of the fence agent' }
      : {}),
  };
}

function text(title: string, path: string, mode: string, content: string): PlannedFile {
  return { title, path, mode, bytes: Buffer.from(content), shown: content };
}

function secret(title: string, path: string, bytes: Buffer | null, summary: string): PlannedFile {
  return { title, path, mode: path === AUTHKEY ? '0400' : '0600', bytes, shown: null, summary };
}
