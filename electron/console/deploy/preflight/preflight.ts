import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import { type ErrorInfo, toErrorInfo } from '../../../../src/contract/errors.ts';
import type { Finding } from '../../../../src/contract/finding.ts';
import type { CheckName, FindingId } from '../../../../src/contract/findingIds.ts';
import { type DeployContext, type Node, throwIfAborted } from '../context.ts';
import { networkAddresses } from '../facts/hostFacts.ts';
import { probeOf } from '../facts/probe.ts';
import { clusterIdOf } from '../plan/design.ts';
import { hasPortsToOpen } from '../plan/firewall.ts';
import { type Inspection, inspect } from '../plan/inspection.ts';
import { hasMultipath, sbdTimes } from '../plan/sbd/sbdTimes.ts';
import { checkCables } from './cables.ts';
import { checkChoices } from './choices.ts';
import { checkClocks, measureClock } from './clocks.ts';
import { checkDevices } from './devices.ts';
import { checkDispatch, checkDispatchPort } from './dispatch.ts';
import { checkExisting } from './existing.ts';
import { checkFenceAgent } from './fenceAgent.ts';
import { bad, good } from './findings.ts';
import { checkFolderLocks } from './folderLocks.ts';
import { checkHeartbeat } from './heartbeat.ts';
import {
  checkAddresses,
  checkDistribution,
  checkHypervisor,
  checkMount,
  checkPackages,
  checkSpace,
} from './host.ts';
import { checkIdentity } from './identity.ts';
import { checkMigration } from './migration.ts';
import { amongOpen, checkClosed } from './network.ts';
import { checkSharedFolder } from './sharedFolders.ts';
import { checkTimes } from './times.ts';
import { checkWatchdog } from './watchdog.ts';
import { checkWitness } from './witness.ts';

/**
 * Checks all hosts in parallel. Reports every finding as it arrives, and returns all of them. Findings with
 * severity `error` prevent deployment. Leaves nothing on the hosts. Rejects only if cancelled. With
 * `isChange`, the hosts, witness and fencing may differ from those that are deployed.
 */
export async function preflight(
  spec: DeploymentSpec,
  context: DeployContext,
  { isChange = false } = {},
): Promise<Finding[]> {
  const { signal } = context;
  const all: Finding[] = [];
  const names = new Map(
    spec.hosts.map(({ hostId, nodeName }) => [context.hosts.get(hostId)?.label ?? '', nodeName]),
  );
  const check = checker(context, names, all);

  await check('choices', null, 'Check the choices', () => Promise.resolve(checkChoices(spec)));
  if (all.some((finding) => finding.severity === 'error')) return all;

  const looked = await Promise.all(spec.hosts.map((host) => lookAt(host, spec, context, check)));
  const hosts = looked.filter((host) => host !== null);
  const nodes = hosts.map((host) => host.node);
  const whole = hosts.length === spec.hosts.length;
  const known = hosts.find((host) => host.existing.record !== undefined)?.existing.record;
  const clusterId = clusterIdOf(spec, hosts);
  const nodeNames = [...spec.hosts.map((host) => host.nodeName), ...Object.keys(known?.nodeIds ?? {})];
  const { serialCables: cables = [] } = spec;
  const folders = new Set(
    [...spec.sharedFolders, ...(spec.quorumDisks.kind === 'image' ? [spec.quorumDisks.folder] : [])].map(
      (folder) => folder.replace(/(?<=.)\/$/, ''),
    ),
  );
  await Promise.all([
    check('identity', null, 'Tell the hosts apart', () => Promise.resolve(checkIdentity(hosts))),
    check('clocks', null, 'Compare the clocks', async () =>
      checkClocks(await Promise.all(nodes.map((node) => measureClock(node, signal)))),
    ),
    check('existing', null, 'Look for existing clusters', () =>
      // The id of a new cluster depends on all hosts, so it is unknown if one is missing.
      Promise.resolve(
        hosts.flatMap((host) =>
          checkExisting(
            host,
            spec,
            whole ? clusterId : (host.existing.manifest?.clusterId ?? clusterId),
            isChange,
          ),
        ),
      ),
    ),
    check('heartbeat', null, 'Try the heartbeat links', () => amongOpen(checkHeartbeat, spec, hosts, signal)),
    check('dispatch', null, 'Try the port at which hosts ask each other', () =>
      amongOpen(checkDispatch, spec, hosts, signal),
    ),
    check('migration', null, 'Try the ports for migration', () =>
      amongOpen(checkMigration, spec, hosts, signal),
    ),
    ...hosts
      .filter((host) => hasPortsToOpen(spec, host))
      .map(({ node }) =>
        check('firewall', node.name, 'Look at the firewall', () => checkClosed(spec, node, nodes, signal)),
      ),
    check('times', null, 'Measure the poison-pill disk and the heartbeat links', () =>
      checkTimes(spec, nodes, { ...sbdTimes(spec, hosts), isMultipath: hasMultipath(spec, hosts) }, signal),
    ),
    check('devices', null, 'Look at the disks', () =>
      checkDevices(spec, hosts, { clusterId, nodeNames }, signal),
    ),
    ...[...folders].map((folder) =>
      check(`folder${folder}`, null, `Prove that ${folder} is shared`, async () => {
        const found = await checkSharedFolder(folder, nodes, signal);
        const hasDisks = spec.sharedFolders.some((one) => one.replace(/(?<=.)\/$/, '') === folder);
        const isShared = found.every(({ severity }) => severity !== 'error');
        return hasDisks && isShared ? [...found, ...(await checkFolderLocks(folder, nodes, signal))] : found;
      }),
    ),
    ...(spec.witness === undefined
      ? []
      : [check('witness', null, 'Look at the witness', () => checkWitness(spec, nodes, context))]),
    ...(cables.length === 0
      ? []
      : [check('cables', null, 'Try the serial cables', () => checkCables(cables, nodes, signal))]),
  ]);
  throwIfAborted(signal);
  return all;
}

type Check = (
  name: CheckName,
  host: string | null,
  title: string,
  work: () => Promise<Finding[]>,
) => Promise<void>;

/**
 * Reports one check as a step with its findings. An error becomes a finding. `names` maps connection labels
 * to node names.
 */
function checker(
  { reporter, signal }: DeployContext,
  names: ReadonlyMap<string, string>,
  all: Finding[],
): Check {
  return async (name, host, title, work) => {
    const id = `preflight/${host ?? 'cluster'}/${name}`;
    reporter.step(id, { host, title, state: 'running' });
    let findings: Finding[];
    try {
      throwIfAborted(signal);
      findings = await work();
    } catch (error) {
      if (signal.aborted) {
        reporter.step(id, { state: 'cancelled' });
        return;
      }
      const info = toErrorInfo(error);
      // The connection knows a host only by its address.
      const about = host ?? names.get(info.host ?? '') ?? info.host;
      findings = [failedCheck(name, title, { ...info, ...(about === undefined ? {} : { host: about }) })];
    }
    for (const finding of findings) reporter.finding(finding);
    all.push(...findings);
    const failed = findings.find((finding) => finding.severity === 'error');
    reporter.step(id, failed === undefined ? { state: 'done' } : { state: 'failed', detail: failed.title });
  };
}

/** Runs all checks that concern one host alone. Null if the host cannot be reached or inspected. */
async function lookAt(
  chosen: DeploymentSpec['hosts'][number],
  spec: DeploymentSpec,
  context: DeployContext,
  check: Check,
): Promise<Inspection | null> {
  const { nodeName: host, hostId } = chosen;
  const { signal } = context;
  const remote = context.hosts.get(hostId);
  let inspection: Inspection | null = null;
  await check('access', host, 'Reach the host with root rights', async () => {
    if (remote === undefined) {
      return [
        bad('unreachable', `${host} cannot be reached.`, {
          host,
          cause: 'There is no connection to it.',
          remedy: 'Connect to it, then check again.',
        }),
      ];
    }
    await remote.run(['true'], { asRoot: true, signal });
    inspection = await inspect({ name: host, hostId, remote }, spec, signal);
    return [good('access', `${host} is reached with root rights.`, { host })];
  });
  if (remote === undefined || inspection === null) return null;
  const found: Inspection = inspection;
  const probe = probeOf(remote, signal);
  const node: Node = found.node;
  await Promise.all([
    check('distribution', host, 'Look at the distribution', () => Promise.resolve(checkDistribution(found))),
    check('packages', host, 'Look for the packages', () => Promise.resolve(checkPackages(found))),
    check('addresses', host, 'Look at the addresses', async () =>
      checkAddresses(host, chosen.linkAddresses, await networkAddresses(probe)),
    ),
    check('space', host, 'Look at the free space', () => checkSpace(probe, found)),
    check('mount', host, 'Look at how it mounts disks', () => checkMount(probe, host)),
    check('hypervisor', host, 'Ask libvirt', () => checkHypervisor(probe, host)),
    check('port', host, 'Look for the port at which it is asked', () => checkDispatchPort(probe, host)),
    check('watchdog', host, 'Look for the watchdog', () => checkWatchdog(probe, found, spec)),
    check('fence-agent', host, 'Try the fence agent', () => checkFenceAgent(spec, node, signal)),
  ]);
  return found;
}

function failedCheck(name: CheckName, title: string, error: ErrorInfo): Finding {
  const ids: Partial<Record<ErrorInfo['kind'], FindingId>> = {
    unreachable: 'unreachable',
    timeout: 'unreachable',
    'not-permitted': 'no-root-rights',
    unsupported: 'unsupported-distribution',
  };
  return bad(ids[error.kind] ?? `${name}-failed`, error.message, {
    host: error.host,
    cause: error.cause ?? `“${title}” did not come to its end.`,
    remedy: error.remedy ?? 'Remove the cause, then check again.',
  });
}
