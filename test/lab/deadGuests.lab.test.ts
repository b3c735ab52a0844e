import { afterAll, beforeAll, expect, test } from 'vitest';
import { minuteMs } from '../../src/util/units.ts';
import { panicAndRestart } from '../demo/panic.ts';
import { type OpenLab, openDeployedLab } from '../support/openLab.ts';
import { noteProgress } from '../support/progress.ts';
import { guestXml } from './guestXml.ts';

let site: OpenLab;
const shell = (host: string, script: string) => site.lab.exec(host, ['sh', '-ec', script]);
const sectionsOf = async (host: string) => (await site.console_.view(host)).sections;
const vmOn = async (host: string, name: string) =>
  (await sectionsOf(host)).vms?.vms.find((vm) => vm.name === name && vm.state !== 'shut-off');

beforeAll(async () => {
  site = await openDeployedLab({ name: process.env.MINIME_LAB ?? 'deadguests', hosts: 3 });
  const { lab } = site;
  await lab.addVm('n1', { name: 'db', real: true, bridge: 'vmbr0' }, noteProgress);
  await lab.startVm('n1', 'db');
  // The lab's bridge has no uplink. The other end of this one stands for the port of a switch.
  await shell(
    'n1',
    'ip link add name uplink type veth peer name port; ip link set dev uplink master vmbr0 up',
  );
});
afterAll(async () => {
  await site?.console_.close();
  await site?.lab.down();
});

/** Writes to an I/O port of toy, as the driver of a guest would. */
const writePort = (port: string, value: number) =>
  shell('n2', `virsh qemu-monitor-command --hmp toy 'o /b ${port} ${value}'`);

test('a reset by the watchdog is in the history, and a reported panic is an error', async () => {
  await site.lab.addVm('n2', { name: 'toy' });
  // This watchdog needs only one write, but an older machine type.
  const xml = guestXml({ name: 'toy' })
    .replace('"q35"', '"pc"')
    .replace('<on_crash>destroy', '<on_crash>preserve')
    .replace('</devices>', '<watchdog model="ib700" action="reset"/><panic model="isa"/>$&');
  await shell(
    'n2',
    `virsh undefine toy; echo '${xml}' >/run/toy.xml; virsh define /run/toy.xml; virsh start toy`,
  );
  // The value 15 gives the watchdog no time at all.
  await writePort('0x443', 15);
  await site.console_.until('the history has the reset', async () =>
    JSON.stringify((await sectionsOf('n1')).history).includes('toy was reset by its watchdog on n2.'),
  );
  await writePort('0x505', 1);
  await site.console_.until(
    'the panic is reported',
    async () => (await vmOn('n2', 'toy'))?.guest?.dead?.why === 'panic',
  );
  expect(await shell('n3', 'vmcl status || :')).toContain('toy has crashed');
  await shell('n2', 'virsh destroy toy');
});

test('a VM can leave a host whose uplink has no carrier, and cannot return', async () => {
  const { console_ } = site;
  const problem = async () =>
    (await sectionsOf('n1')).failover?.problems.find(({ id }) => id === 'uplink-no-carrier');
  await console_.until('the uplink is reported', async () => (await problem()) !== undefined, minuteMs);
  const { cutOff: [{ uuid = '', name = '' } = {}] = [], remedy } = (await problem()) ?? {};
  expect([name, remedy]).toEqual(['db', expect.stringContaining('switch port of uplink')]);

  const clusterId = (await sectionsOf('n1')).cluster?.id ?? '';
  await site.lab.guests.database('n1', 'db').untilWriting();
  const { operationId } = await console_.call('vm.migrate', {
    clusterId,
    vms: [{ node: 'n1', uuid }],
    to: 'n2',
  });
  expect((await console_.finished(operationId)).state).toBe('done');
  expect(await shell('n2', 'grep "<domstatus" /run/libvirt/qemu/db.xml')).toContain("reason='migrated'");
  const { targets } = await console_.call('vm.targets', { clusterId, vms: [{ node: 'n2', uuid }] });
  expect(targets).toMatchObject([
    { host: 'n1', refused: [{ reason: expect.stringContaining('no carrier') }] },
    { host: 'n3', refused: [] },
  ]);
  await shell('n1', 'ip link set dev port up');
});

test('the watch is suspended while libvirt has a backup job', async () => {
  const untilState = (state: string) =>
    site.console_.until(`db is ${state}`, async () => (await vmOn('n2', 'db'))?.guest?.state === state);
  const job = `<domainbackup mode='pull'><server transport='unix' socket='/var/lib/libvirt/qemu/db.nbd'/></domainbackup>`;
  await shell('n2', `echo "${job}" >/run/job.xml; virsh backup-begin db /run/job.xml`);
  await untilState('backed-up');
  await shell('n2', 'virsh domjobabort db');
  await untilState('watched');
  expect((await vmOn('n2', 'db'))?.guest).toEqual({ state: 'watched' });
});

test('a panic of a real kernel is reported, and its rule restarts the VM', async () => {
  await panicAndRestart(site.console_, 'db', (_, work) => work());
  expect((await vmOn('n2', 'db'))?.guest?.last).toMatchObject({ why: 'hung', hasPicture: true });
});

test('the host takes VMs again once its uplink has a carrier', async () => {
  expect(JSON.parse(await shell('n1', 'cat /run/minime/uplinks.json'))).toEqual({ dead: [], problems: [] });
});
