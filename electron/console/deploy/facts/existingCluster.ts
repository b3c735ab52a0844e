import { z } from 'zod';
import { toErrorInfo } from '../../../../src/contract/errors.ts';
import {
  type HostConfig,
  hostConfigSchema,
  type Manifest,
  manifestSchema,
} from '../../../../src/contract/host-api/manifest.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { NewerError, readStored } from '../../../../src/contract/stored/stored.ts';
import { type CorosyncConf, isPackageDefault, parseCorosyncConf } from '../corosync-conf/parse.ts';
import { DISPATCH_UNIT } from '../hostFiles.ts';
import { type DeploymentRecord, deploymentRecordSchema, recordPath } from '../record.ts';
import { activeStates, fileContains } from './answers.ts';
import { type Probe, parseJson } from './probe.ts';

/** The traces of a cluster on a host, whether ours or another. */
export interface ExistingCluster {
  /** Present only if the file is readable and not just the package's example. */
  corosyncConf?: CorosyncConf;
  corosyncConfText?: string;
  /** Why corosync.conf could not be read. */
  unreadable?: string;
  corosyncRunning: boolean;
  /**
   * The settings that the running Corosync uses, even if its file has changed since. Absent if Corosync does
   * not answer.
   */
  running?: RunningCorosync;
  /** True if this host is a remote node: it runs resources of a cluster without running Corosync. */
  pacemakerRemoteRunning?: boolean;
  /** Proxmox VE writes corosync.conf itself and adopts one that it finds. */
  proxmoxRunning?: boolean;
  /** True if Pacemaker's CIB file contains resources, whether ours or left over from another cluster. */
  configuredResources: boolean;
  pacemakerRunning: boolean;
  /** Set if the sshd runs at which the other hosts call this one. */
  answersPeers?: true;
  hostConfig?: HostConfig;
  manifest?: Manifest;
  record?: DeploymentRecord;
}

export interface RunningCorosync {
  clusterName?: string;
  /** Addresses of the members, of the listed hosts and of the networks that Corosync is bound to. */
  addresses: string[];
}

const UNITS = [
  'corosync.service',
  'pacemaker.service',
  'pacemaker_remote.service',
  'pve-cluster.service',
  DISPATCH_UNIT,
];

export async function existingCluster(probe: Probe): Promise<ExistingCluster> {
  const [conf, hostConfig, manifest, record, units, resources] = await Promise.all([
    probe.text('/etc/corosync/corosync.conf'),
    probe.text(hostPaths.hostConfig),
    probe.text(hostPaths.manifest),
    probe.text(recordPath),
    activeStates(probe, UNITS),
    fileContains(probe, '/var/lib/pacemaker/cib/cib.xml', '<primitive'),
  ]);
  const [corosync, pacemaker, pacemakerRemote, proxmox, dispatch] = units.map(isUp);
  refuseNewer(probe, hostPaths.manifest, manifestSchema, manifest);
  refuseNewer(probe, hostPaths.hostConfig, hostConfigSchema, hostConfig);
  refuseNewer(probe, recordPath, deploymentRecordSchema, record);
  const ownConfig = parseIfValid(hostConfigSchema, hostConfig);
  const ownRecord = parseIfValid(deploymentRecordSchema, record);
  return {
    ...readConf(conf),
    corosyncRunning: corosync === true,
    ...(corosync === true ? await runningCorosync(probe) : {}),
    pacemakerRunning: pacemaker === true,
    pacemakerRemoteRunning: pacemakerRemote === true,
    proxmoxRunning: proxmox === true,
    ...(dispatch === true && { answersPeers: true }),
    configuredResources: resources,
    ...(manifest === null
      ? {}
      : { manifest: parseJson(manifestSchema, manifest, probe.label, hostPaths.manifest) }),
    ...(ownConfig === undefined ? {} : { hostConfig: ownConfig }),
    ...(ownRecord === undefined ? {} : { record: ownRecord }),
  };
}

/** Undefined if the host has none that can be read. */
export const hostConfigOf = async (probe: Probe): Promise<HostConfig | undefined> =>
  parseIfValid(hostConfigSchema, await probe.text(hostPaths.hostConfig));

/** Throws if a newer release wrote this file of a host: an operation would replace it. */
export function refuseNewer(probe: Probe, path: string, schema: z.ZodType, text: string | null): void {
  const found = readStored(parseIfValid(z.unknown(), text), schema);
  if (found.state === 'newer') throw new NewerError(`${path} on ${probe.label}`, found.cause);
}

/** A damaged file counts as missing. The host itself advises to deploy again then, which replaces the file. */
function parseIfValid<T>(schema: z.ZodType<T>, json: string | null): T | undefined {
  try {
    return json === null ? undefined : schema.parse(JSON.parse(json));
  } catch {
    return undefined;
  }
}

function readConf(text: string | null): Partial<ExistingCluster> {
  if (text === null) return {};
  try {
    const conf = parseCorosyncConf(text);
    return isPackageDefault(conf) ? {} : { corosyncConf: conf, corosyncConfText: text };
  } catch (error) {
    const { cause, message } = toErrorInfo(error);
    return { unreadable: cause ?? message };
  }
}

async function runningCorosync(probe: Probe): Promise<Pick<ExistingCluster, 'running'>> {
  const answer = await probe.exec('corosync-cmapctl');
  return answer.code === 0 ? { running: readRunning(answer.stdout) } : {};
}

/** Lines are `key (type) = value`. The addresses of a member are `r(0) ip(10.0.0.1) r(1) ip(10.0.1.1)`. */
export function readRunning(cmap: string): RunningCorosync {
  const running: RunningCorosync = { addresses: [] };
  for (const line of cmap.split('\n')) {
    const [, key = '', value = ''] = /^(\S+) \(\w+\) = (.*)$/.exec(line) ?? [];
    if (key === 'totem.cluster_name') running.clusterName = value;
    else if (/\.members\.\d+\.ip$/.test(key)) {
      running.addresses.push(...[...value.matchAll(/ip\(([^)]+)\)/g)].map(([, address = '']) => address));
    } else if (/^nodelist\.node\.\d+\.ring\d_addr$|^totem\.interface\.\d+\.bindnetaddr$/.test(key)) {
      running.addresses.push(value);
    }
  }
  running.addresses = [...new Set(running.addresses)];
  return running;
}

function isUp(state: string): boolean {
  return state === 'active' || state === 'activating' || state === 'reloading' || state === 'deactivating';
}
