import { toErrorInfo } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import type { SystemSection } from '../../../contract/host-api/hostState.ts';
import { newerRemedy } from '../../../contract/stored/stored.ts';
import { judgeLocks } from '../../../provision/nfs.ts';
import { readSelfTest } from '../../actions/self-test/calls.ts';
import { newerBackupMemory } from '../../backup/schedule/memory.ts';
import { newerJournal } from '../../cluster/history/journal.ts';
import { newerRecords } from '../../cluster/history/store.ts';
import { deliveryProblems } from '../../cluster/notify/problems.ts';
import { newerCachedPolicy } from '../../cluster/policy/policyInForce.ts';
import { readFolderLocks } from '../../cluster/run-files/folderLocks.ts';
import { newerSelfTest } from '../../cluster/run-files/selfTest.ts';
import { newerTrials } from '../../cluster/run-files/trials.ts';
import { configIfGood, type Host } from '../../host.ts';
import { PortabilityReader } from '../../protection/portability/reader.ts';
import { folderProblems } from '../../protection/portability/sharedFolders.ts';
import { newerLateMoves } from '../../protection/sync/lateMoves.ts';
import { systemDiskFinding, systemDiskTrouble } from '../../protection/sync/systemDisk.ts';
import { findingOf } from '../../util/findingOf.ts';
import { hostTimeZone } from '../../util/timeZone.ts';
import { readUpdaters } from './unattendedUpgrades.ts';

export async function readSystem(
  host: Host,
  portability = new PortabilityReader(host),
): Promise<SystemSection> {
  const identity = await host.machine.identity();
  const problems: Finding[] = [];
  const nodeName = await nodeNameOrHostname(host, identity.hostname, problems);
  const version = await hypervisorVersion(host, nodeName, problems);
  // A hint only: neither Corosync nor Pacemaker compares the clocks of hosts.
  if ((await host.machine.clockSynchronised()) === false) problems.push(clockFinding(nodeName));
  const lacking = await host.machine.lacksRules();
  if (lacking !== undefined) problems.push(rulesFinding(lacking, nodeName));
  const trouble = await systemDiskTrouble(host);
  if (trouble !== undefined) problems.push(systemDiskFinding(trouble, nodeName));
  problems.push(...(await folderProblems(host, portability)));
  const locks = (await readFolderLocks(host)).map((one) => judgeLocks(nodeName, one));
  problems.push(
    ...locks.filter(({ id }) => id === 'storage-locks-never-end' || id === 'storage-locks-not-seen'),
  );
  problems.push(...(await newerFileProblems(host, nodeName)));
  const foreignVms = await host.machine.foreignVms().catch((error: unknown) => {
    const title = `It is not known whether ${nodeName} has VMs outside qemu:///system.`;
    problems.push({
      id: 'foreign-vms-unknown',
      severity: 'warning',
      host: nodeName,
      title,
      cause: toErrorInfo(error).message,
    });
    return undefined;
  });
  problems.push(...(await deliveryProblems(host, nodeName)));
  const updaters = await readUpdaters(host, nodeName);
  problems.push(...updaters.problems);
  const { selfTest, problems: failures } = await readSelfTest(host, nodeName);
  return {
    hostname: identity.hostname,
    nodeName,
    machineId: identity.machineId,
    distribution: identity.distribution,
    kernel: identity.kernel,
    timeZone: hostTimeZone(),
    sharedFolders: (await configIfGood(host))?.sharedFolders,
    bootedAt: identity.bootedAt,
    vmclVersion: host.version,
    hypervisor: { kind: host.hypervisor.kind, reachable: version !== undefined, version },
    selfTest,
    foreignVms,
    ...(updaters.risky.length === 0 ? {} : { updaters: updaters.risky }),
    problems: [...problems, ...failures],
  };
}

async function nodeNameOrHostname(host: Host, hostname: string, problems: Finding[]): Promise<string> {
  try {
    return (await host.config())?.nodeName ?? hostname;
  } catch (error) {
    problems.push(findingOf(error, { id: 'host-config-broken', severity: 'error', host: hostname }));
    return hostname;
  }
}

async function hypervisorVersion(
  host: Host,
  nodeName: string,
  problems: Finding[],
): Promise<string | undefined> {
  try {
    return await host.hypervisor.version();
  } catch (error) {
    problems.push(findingOf(error, { id: 'hypervisor-unreachable', severity: 'error', host: nodeName }));
    return undefined;
  }
}

const clockFinding = (host: string): Finding => ({
  id: 'clock-not-synchronised',
  severity: 'info',
  host,
  title: 'The clock is not synchronised.',
  cause: 'No NTP service is in sync.',
  remedy: 'Install and start chrony or systemd-timesyncd, so that times in the history can be compared.',
});

const rulesFinding = (securityModule: string, host: string): Finding => ({
  id: 'confinement-rules-missing',
  severity: 'warning',
  host,
  title: `${securityModule} on ${host} lacks Minime's rules, so backups, test boots or restores may fail.`,
  cause: `${securityModule} was switched on after Minime was set up, or the rules were removed.`,
  remedy: `Leave ${securityModule} on, and choose "Update host program" on the Overview. VMs keep running.`,
});

const mostNamed = 5;

/** Reports the files of a newer release that this host does without. Their readers take them as empty. */
export async function newerFileProblems(host: Host, nodeName: string): Promise<Finding[]> {
  const looks = [
    newerJournal,
    newerTrials,
    newerBackupMemory,
    newerLateMoves,
    newerCachedPolicy,
    newerSelfTest,
  ];
  // A disk that cannot be read is a problem of its own.
  const results = await Promise.allSettled([...looks.map((look) => look(host)), newerRecords(host.paths)]);
  const newer = results.flatMap((result) => (result.status === 'fulfilled' ? (result.value ?? []) : []));
  if (newer.length === 0) return [];
  return [
    {
      id: 'files-newer',
      severity: 'warning',
      host: nodeName,
      title: `${nodeName} cannot use ${newer.length === 1 ? 'a file' : `${newer.length} files`} of a newer Minime.`,
      cause: newer
        .slice(0, mostNamed)
        .map(({ message }) => message)
        .join(' '),
      remedy: newerRemedy,
    },
  ];
}
