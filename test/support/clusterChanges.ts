import { rm } from 'node:fs/promises';
import type { Operation } from '../../src/contract/console-api/operation.ts';
import type { ClusterChange, NewHost } from '../../src/contract/deployment/change.ts';
import { must } from '../lab/command.ts';
import { hostDirectory, rootDirectory } from '../lab/names.ts';
import type { LabConsole } from './labConsole.ts';

/* What an admin does to change the members of a cluster of lab hosts. */

/** Previews a change, confirms it, and resolves with the ID of its operation. */
export async function startChange(
  admin: LabConsole,
  clusterId: string,
  change: ClusterChange,
): Promise<string> {
  const { id: reviewed, confirm } = await admin.call('deploy.previewChange', { clusterId, change });
  return (await admin.call('deploy.change', { clusterId, change, reviewed, confirm })).operationId;
}

/** Rejects unless the change succeeds. */
export async function changeCluster(
  admin: LabConsole,
  clusterId: string,
  change: ClusterChange,
): Promise<Operation> {
  const operation = await admin.finished(await startChange(admin, clusterId, change));
  if (operation.state === 'done') return operation;
  const errors = operation.findings.filter(({ severity }) => severity === 'error');
  throw new Error(`${operation.title}: ${JSON.stringify([operation.error ?? operation.state, ...errors])}`);
}

/** A machine of the lab as a new member, under its own name or another. */
export const newHost = (admin: LabConsole, machine: string, nodeName = machine): NewHost => ({
  host: {
    hostId: admin.hostIds.get(machine) ?? '',
    nodeName,
    linkAddresses: [...admin.host(machine).heartbeatAddresses],
  },
});

/** Puts an empty system in the place of a host that is off. It keeps the name, addresses and SSH host key. */
export async function reinstall(admin: LabConsole, host: string): Promise<void> {
  const { lab } = admin;
  await must(['umount', rootDirectory(lab.name, host)]);
  for (const part of ['upper', 'work'])
    await rm(`${hostDirectory(lab.name, host)}/${part}`, { recursive: true });
  await lab.boot(host);
  await admin.reconnectBare(host);
}

/** Waits until another member says that this host is off, and was fenced. */
export const untilFenced = (admin: LabConsole, host: string, member: string): Promise<void> =>
  admin.until(`${host} is fenced`, async () => {
    const { members = [] } = (await admin.view(member)).sections.cluster ?? {};
    return members.some(({ name, pacemaker }) => name === host && pacemaker?.state === 'offline');
  });

/** *Replace a host*: `machine` takes the place of `host`. It may be the same one, after `reinstall`. */
export const replaceHost = (
  admin: LabConsole,
  clusterId: string,
  host: string,
  machine = host,
): Promise<Operation> => changeCluster(admin, clusterId, { remove: [host], add: newHost(admin, machine) });
