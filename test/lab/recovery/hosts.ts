import { strict as assert } from 'node:assert';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type BackupSettings } from '../../../src/contract/backups/backup.ts';
import { type LabConsole } from '../../support/labConsole.ts';
import { must } from '../command.ts';
import { Lab } from '../lab.ts';
import { type Release, sharedMountPoint } from '../names.ts';

export const repository = `${sharedMountPoint}/backups`;

export const shell = async (lab: Lab, script: string): Promise<string> =>
  (await lab.exec('n1', ['sh', '-ec', script])).trim();

/** `command`: `define`, `net-define`, … */
export const define = (lab: Lab, command: string, xml: string): Promise<string> =>
  lab.exec('n1', ['sh', '-ec', `cat >/run/defined.xml; virsh ${command} /run/defined.xml`], { stdin: xml });

/** A lab of one bare host that can start virtual networks. */
export async function bareHost(
  name: string,
  release: Release,
  onProgress: (line: string) => void,
): Promise<Lab> {
  const lab = await Lab.fresh({ name, hosts: 1, release, onProgress });
  // libvirt sets options of each bridge. This part of /proc/sys belongs to the host's own network namespace.
  await shell(lab, 'mount --bind /proc/sys/net /proc/sys/net; mount -o remount,bind,rw /proc/sys/net');
  return lab;
}

/** Destroys the host. Resolves with a bare one with Debian 13, which has nothing of it but the repository. */
export const replaceHost = (old: Lab, onProgress: (line: string) => void): Promise<Lab> =>
  replaceSite(old, () => bareHost(old.name, '13', onProgress));

export async function replaceSite(old: Lab, makeNew: () => Promise<Lab>): Promise<Lab> {
  await old.kill(...old.hosts.map(({ name }) => name));
  const saved = await mkdtemp(join(tmpdir(), 'minime-repository-'));
  try {
    await must(['cp', '--archive', join(old.sharedDirectory, 'backups'), saved]);
    const lab = await makeNew();
    await must(['cp', '--archive', join(saved, 'backups'), lab.sharedDirectory]);
    return lab;
  } finally {
    await rm(saved, { recursive: true, force: true });
  }
}

/** Installs Minime on the single host, with the repository. Resolves with its ID as a cluster. */
export async function setUpAlone(console_: LabConsole, { make }: { make: boolean }): Promise<string> {
  await console_.addHosts();
  const { operationId } = await console_.call('deploy.alone', { hostId: console_.hostIds.get('n1') ?? '' });
  const { state, error } = await console_.finished(operationId);
  assert.equal(state, 'done', JSON.stringify(error));
  await console_.until(
    'the host reports',
    ({ hosts: [host] }) => host?.sections.backups !== undefined && host.sections.cluster?.id != null,
  );
  const clusterId = (await console_.view('n1')).sections.cluster?.id ?? '';
  const { hosts } = await console_.call('backups.look', { clusterId, folder: repository, make });
  assert.equal(hosts[0]?.place?.holds, 'repository', JSON.stringify(hosts));
  await console_.call('backups.set', { clusterId, settings: withoutJobs, revision: 0 });
  return clusterId;
}

export const withoutJobs: BackupSettings = {
  repositories: [{ name: 'Backups', folder: repository }],
  jobs: [],
};
