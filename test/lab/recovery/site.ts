import { strict as assert } from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';
import { type BackupJob } from '../../../src/contract/backups/backup.ts';
import { type BackupTask } from '../../../src/contract/backups/backupStatus.ts';
import { initialPolicy } from '../../../src/contract/cluster/policy.ts';
import { type Sections } from '../../../src/contract/host-api/hostState.ts';
import { type Manifest } from '../../../src/host/backup/targets/repository/points/manifest.ts';
import { type LabConsole } from '../../support/labConsole.ts';
import { waitUntil } from '../../support/progress.ts';
import { guestXml } from '../guestXml.ts';
import { type Lab } from '../lab.ts';
import { type Committed } from '../real-guest/database.ts';
import { define, repository, setUpAlone, shell, withoutJobs } from './hosts.ts';

/** The site that the browser test and the demo lose, and what must hold once it is back. */

/** In their order of priority, which is not that of their names. */
export const vms = ['ns', 'ledger', 'web', 'mail', 'files'];
export const retired = 'old-dc';
/** Nothing listens there. */
export const webhook = 'http://127.0.0.1:8099/hook/only-the-admin-knows';

const network = `<network><name>office</name><bridge name='virbr7'/><dns enable='no'/><ip address='192.168.77.1' prefix='24'/></network>`;
const filter = `<filter name='office-only' chain='root'><filterref filter='no-mac-spoofing'/></filter>`;
const pool = `<pool type='dir'><name>images</name><target><path>/var/lib/libvirt/images</path></target></pool>`;

/** Debian 13 has neither this machine type nor the firmware of 2 MiB. */
const oddities: Record<string, (xml: string) => string> = {
  ns: (xml) => xml.replace('"q35"', '"pc-i440fx-2.1"'),
  web: (xml) => xml.replace('</interface>', "<filterref filter='office-only'/></interface>"),
  mail: (xml) => xml.replaceAll('_4M', ''),
};

export async function addVms(lab: Lab, onProgress: (line: string) => void): Promise<void> {
  // The lab's Debian 12 has no dnsmasq, and libvirt 9.0 makes this folder only when it starts one.
  await shell(lab, 'mkdir -p /var/lib/libvirt/dnsmasq');
  await define(lab, 'net-define', network);
  await define(lab, 'nwfilter-define', filter);
  await define(lab, 'pool-define', pool);
  await shell(lab, 'virsh net-start office; virsh net-autostart office; virsh pool-start images');
  const card = "<interface type='network'><source network='office'/><model type='virtio'/></interface>";
  for (const name of [retired, ...vms]) {
    const options = { name, disk: 'local', real: name === 'ledger', nvram: name === 'mail' } as const;
    await lab.addVm('n1', options, onProgress);
    await lab.guests.remove('n1', name);
    const xml = guestXml(options).replace('</devices>', `${card}</devices>`);
    await define(lab, 'define', oddities[name]?.(xml) ?? xml);
    if (name !== retired) await lab.startVm('n1', name);
  }
  await shell(lab, 'virsh autostart ns; virsh autostart ledger');
}

export const nightly: BackupJob = {
  ...{ name: 'Nightly', repository: 'Backups', limit: 0, verify: 'no' },
  vms: { kind: 'all', except: [] },
  schedule: { days: [1, 2, 3, 4, 5, 6, 7], times: ['02:00'] },
  retention: { last: 7, days: 7, weeks: 0, months: 0, years: 0 },
};

export interface Before {
  committed: Committed;
  cards: string;
}

const cardsOf = (lab: Lab): Promise<string> =>
  shell(lab, `for vm in ${vms.join(' ')}; do virsh -q domiflist $vm | awk '{ print $3, $5 }'; done`);

/** Sets the host up, retires one VM, and has a job back up the others. */
export async function backUpSite(console_: LabConsole): Promise<Before> {
  const { lab } = console_;
  const clusterId = await setUpAlone(console_, { make: true });
  // Only this process lives 400 days ago.
  await shell(
    lab,
    `echo 'const { now } = Date; Date.now = () => now() - 400 * 864e5;' >/run/long-ago.cjs
    node --require /run/long-ago.cjs /usr/lib/minime/vmcl.cjs backup run ${retired} -r ${repository}
    virsh undefine ${retired}`,
  );
  const uuids = await Promise.all(vms.map((name) => shell(lab, `virsh domuuid ${name}`)));
  const tiers = [{ name: 'Office', vms: uuids, readiness: { kind: 'started' as const } }];
  await console_.call('policy.set', { clusterId, policy: { ...initialPolicy, tiers } });
  const settings = { email: { to: ['root@localhost'] }, webhook: { url: webhook } };
  await console_.call('notifications.set', { clusterId, settings, revision: 0 });
  const committed = await lab.guests.database('n1', 'ledger').untilWriting();
  await console_.call('backups.set', {
    clusterId,
    settings: { ...withoutJobs, jobs: [nightly] },
    revision: 1,
  });
  await console_.until(
    'all VMs are backed up',
    ({ hosts: [host] }) =>
      host?.sections.backups?.vms.filter(({ last }) => last !== undefined).length === vms.length,
  );
  assert.equal(await shell(lab, `grep -rl only-the-admin-knows ${repository} || true`), '');
  return { committed, cards: await cardsOf(lab) };
}

const statusOf = async (lab: Lab): Promise<Partial<Sections>> =>
  (JSON.parse(await shell(lab, 'vmcl status --json || true')) as { sections: Partial<Sections> }).sections;

/** Waits for the restores. Only reads. */
export async function mustBeBack(lab: Lab, { committed, cards }: Before): Promise<void> {
  let ended: BackupTask[] = [];
  const haveEnded = async (): Promise<boolean> => {
    ended = ((await statusOf(lab)).backups?.tasks ?? []).filter(
      ({ kind, endedAt }) => kind === 'restore' && endedAt !== undefined,
    );
    return ended.length === vms.length;
  };
  await waitUntil('all restores have ended', haveEnded, {
    state: async () => String(ended.length),
    pause: () => sleep(2000),
  });
  assert.deepEqual(
    ended.flatMap(({ error }) => error ?? []),
    [],
  );
  // libvirt numbers VMs as they start, and lists them by that number.
  assert.deepEqual(await lab.guests.list('n1', 'running'), vms);
  assert.deepEqual(await lab.guests.list('n1', 'all'), vms);
  assert.equal(await cardsOf(lab), cards);
  assert.equal(await shell(lab, "ip -oneline link show master virbr7 | grep -c ': vnet'"), '5');
  assert.match(await shell(lab, 'virsh nwfilter-binding-list'), /office-only/);
  const starting = await shell(
    lab,
    'for list in list net-list pool-list; do virsh $list --autostart --name; done',
  );
  assert.deepEqual(starting.split(/\s+/), ['ns', 'ledger', 'office', 'images']);
  const { backups, policy } = await statusOf(lab);
  assert.deepEqual(
    backups?.settings.jobs.map(({ name }) => name),
    ['Nightly'],
  );
  assert.equal(policy?.policy?.tiers[0]?.name, 'Office');
  assert.deepEqual(policy.notifications?.email?.to, ['root@localhost']);
  assert.equal(policy.notifications.webhook?.server, new URL(webhook).origin);
  const database = lab.guests.database('n1', 'ledger');
  await database.untilWriting();
  await database.check(committed);
  for (const name of vms)
    await waitUntil(`${name} has booted, and writes`, async () =>
      /wr_req [1-9]/.test(await shell(lab, `virsh domblkstat ${name} vda`)),
    );
}

/** Waits for the new host's first backup of the database, which must build on the last one of the lost host. */
export async function mustContinueChain(lab: Lab): Promise<void> {
  let points: Manifest[] = [];
  await waitUntil('the new host has made a backup', async () => {
    ({ points } = JSON.parse(await shell(lab, `vmcl backup list ledger -r ${repository} --json`)) as {
      points: Manifest[];
    });
    return points[0]?.madeBy?.cluster !== points.at(-1)?.madeBy?.cluster;
  });
  const [first, next] = [points[0]?.disks[0], points.at(-1)?.disks[0]];
  assert.equal(next?.image.parent, points.at(-2)?.name);
  assert.ok(first && next && next.stored < first.stored / 4, 'It has stored more than the changes.');
  await shell(lab, `vmcl backup verify ledger -r ${repository}`);
}
