import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { MiB } from '../../src/util/units.ts';
import { buildProduct, openBareLab } from '../support/openLab.ts';
import { must } from './command.ts';
import { hostLogs } from './hostLogs.ts';
import { sharedMountPoint, sharedPath } from './names.ts';
import { ReplicaSite } from './replicas/replicaSite.ts';
import { hostsRunning } from './runningGuests.ts';

/** Two hosts whose heartbeat cards claim 20 Mbit/s, of which bulk traffic beside Corosync may take 60 %. */

const budget = 1.5e6;
/** What `busyGuest.asm` keeps changing. */
const busyBytes = 5 * MiB;
let site: ReplicaSite;

beforeAll(async () => {
  buildProduct();
  const { lab, console_ } = await openBareLab({ name: process.env.MINIME_LAB ?? 'bulk', hosts: 2 });
  site = new ReplicaSite(console_, ['n1', 'n2']);
  await console_.deploy();
  await site.untilHealthy();
  const slowCards =
    'echo 20 >/run/speed; for card in hb1 hb2; do mount --bind /run/speed /sys/class/net/$card/speed; done';
  for (const host of site.hosts) await site.sh(host, slowCards);
  await must([
    'nasm',
    '-f',
    'bin',
    '-o',
    join(sharedPath(lab.name), 'busy.bin'),
    join(import.meta.dirname, 'busyGuest.asm'),
  ]);
  await site.sh(
    'n1',
    `cd ${sharedMountPoint}; truncate -s 1M busy.bin; qemu-img convert -f raw -O qcow2 busy.bin busy.qcow2`,
  );
  await lab.addVm('n1', { name: 'busy' });
  await lab.startVm('n1', 'busy');
  await site.sh('n1', 'vmcl sync');
});
afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') console.log(await hostLogs(site.lab, task.result.startTime ?? 0));
});
afterAll(async () => {
  await site?.console.close();
  await site?.lab.down();
});

/** The bytes that a host sends on each heartbeat link during `work`, and per second on the second link. */
async function sentDuring<T>(host: string, work: () => Promise<T>) {
  const read = async (): Promise<number[]> =>
    (await site.sh(host, 'cat /sys/class/net/hb[12]/statistics/tx_bytes')).split('\n').map(Number);
  const [before, began] = [await read(), Date.now()];
  const result = await work();
  const [first = 0, second = 0] = (await read()).map((bytes, link) => bytes - (before[link] ?? 0));
  const seconds = (Date.now() - began) / 1000;
  console.log(`${host} sent ${first} and ${second} bytes in ${seconds} s`);
  return { result, first, second, rate: second / seconds };
}

async function migrate(vm: string, node: string, to: string) {
  const vms = [{ node, uuid: await site.sh(node, `virsh domuuid ${vm}`) }];
  const { operationId } = await site.console.call('vm.migrate', { clusterId: site.clusterId, vms, to });
  // The percentage stands still while a migration does not converge.
  return await site.console.finished(operationId, 180_000);
}

/** The different answers of a command, which is repeated until `work` ends. */
async function answersDuring(host: string, script: string, work: Promise<unknown>): Promise<string[]> {
  const answers = new Set<string>();
  const ended = work.then(() => true);
  do answers.add(await site.sh(host, `${script} || true`));
  while (!(await Promise.race([ended, sleep(2000, false)])));
  return [...answers];
}

test('a migration takes the link that Corosync does not use, without a limit', async () => {
  // With the limit, this guest would never arrive.
  const { result, first, second } = await sentDuring('n1', () => migrate('busy', 'n1', 'n2'));
  expect(result.error).toBeUndefined();
  expect(await hostsRunning(site.lab, 'busy')).toEqual(['n2']);
  expect(second).toBeGreaterThan(busyBytes);
  expect(first).toBeLessThan(busyBytes / 4);
});

test('beside Corosync it keeps to its limit, and is given up if it does not converge', async () => {
  await site.lab.cutLink('n2', 1);
  await site.console.until('the cut link is reported', ({ hosts }) =>
    hosts.every(({ sections }) => sections.cluster?.problems.some(({ id }) => id === 'link-down')),
  );
  const moving = sentDuring('n2', () => migrate('busy', 'n2', 'n1'));
  const [pauses, throttles] = await Promise.all([
    answersDuring('n2', 'virsh migrate-getmaxdowntime busy', moving),
    answersDuring('n2', 'virsh domjobinfo busy --rawstats | grep auto_converge_throttle', moving),
  ]);
  const { result, second, rate } = await moving;
  console.log(pauses, throttles, result.error);
  expect(JSON.stringify(result)).toMatch(/changes its memory faster .* second heartbeat link/);
  expect(pauses).toEqual(['300', '500', '1000', '2000']);
  expect(throttles).toContain('auto_converge_throttle: 99');
  expect(second).toBeGreaterThan(5 * busyBytes);
  expect(rate).toBeLessThan(budget);

  expect(await hostsRunning(site.lab, 'busy')).toEqual(['n2']);
  expect(await site.sh('n2', 'virsh domstate busy; virsh migrate-getmaxdowntime busy')).toMatch(
    /^running\s+300$/,
  );
  // Fully throttled, the guest counts to about 3 in this time, and otherwise to 54.
  const count = "virsh qemu-monitor-command busy --hmp 'xp /1wu 0x1000000'";
  const counts = (await site.sh('n2', `${count}; sleep 3; ${count}`)).match(/(?<=: +)\d+/g) ?? [];
  expect(Number(counts[1]) - Number(counts[0])).toBeGreaterThan(25);
  await site.console.until('the history has it', ({ hosts }) =>
    hosts.every(({ sections }) =>
      sections.history?.events.some(({ text }) => text === 'busy was not migrated from n2 to n1.'),
    ),
  );
});

test('a replica keeps to the same limit at both ends, and so does the move to it', async () => {
  await site.lab.addVm('n1', { name: 'local', disk: 'local' });
  await site.lab.startVm('n1', 'local');
  await site.guestIo('n1', 'local', 'write -P 7 8M 48M');
  const copying = sentDuring('n1', async () => {
    await site.sh('n1', 'vmcl sync; vmcl replica add local');
    await site.untilReplicated('n1', 'local');
  });
  const notes = await Promise.all(
    site.hosts.map((host) => answersDuring(host, 'cat /run/minime/bulk-traffic/*.json', copying)),
  );
  const { second, rate } = await copying;
  expect(second).toBeGreaterThan(48 * MiB);
  // The calls that are on their way at first come on top.
  expect(rate).toBeLessThan(1.5 * budget);
  for (const answers of notes) expect(answers.join()).toContain('"rate"');

  const moving = migrate('local', 'n1', 'n2');
  const commands = await answersDuring('n1', "pgrep -af '[v]irsh.* migrate '", moving);
  expect((await moving).error).toBeUndefined();
  expect(commands.join()).toMatch(/--copy-storage-inc .* --bandwidth 1\b/);
});

test.each([
  ['to', 'local', '/mnt/nas/repository'],
  ['from', 'remote', '/srv/repository'],
])('a backup %s network storage keeps to that limit too', async (direction, vm, repository) => {
  const nas = await site.sh('n2', "ip -4 -brief address show hb2 | grep -o '[0-9.]*/' | tr -d /");
  // Containers have no NFS. Minime knows the server of a mount by its source, which any file system may have.
  await site.sh('n1', `mountpoint -q /mnt/nas || mount --mkdir -t tmpfs ${nas}:/export /mnt/nas`);
  const disk = direction === 'to' ? '/srv/plain.raw' : '/mnt/nas/plain.raw';
  const name = `${vm}-disk`;
  const devices = `<disk type='file'><source file='${disk}'/><target dev='vda'/></disk>`;
  const xml = `<domain type='qemu'><name>${name}</name><memory>65536</memory><os><type>hvm</type></os><devices>${devices}</devices></domain>`;
  await site.sh(
    'n1',
    `head -c 32M /dev/urandom >${disk}; echo "${xml}" | virsh define /dev/stdin
    vmcl backup init ${repository} --on-system-disk`,
  );
  const began = Date.now();
  await site.sh('n1', `vmcl backup run ${name} -r ${repository}`);
  // The jobs that are on their way at the end are not waited for.
  expect((Date.now() - began) / 1000).toBeGreaterThan((24 * MiB) / budget);
  await site.sh('n1', `qemu-img compare ${disk} ${repository}/$(virsh domuuid ${name})/2*/vda.[rq]*`);
});
