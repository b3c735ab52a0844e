import { randomBytes } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import type { VmwareSection } from '../../src/contract/host-api/vmwareSection.ts';
import { MiB } from '../../src/util/units.ts';
import { LabConsole } from '../support/labConsole.ts';
import { waitUntil } from '../support/progress.ts';
import { must, run } from './command.ts';
import { compiledParts } from './esxi/system/parts.ts';
import { readRecords } from './guests.ts';
import { Bmcs } from './machine/bmc.ts';
import { sharedMountPoint } from './names.ts';
import { linux, repository, VmwareLab } from './vmware/vmwareLab.ts';
import { newVm, vmrunSource } from './workstation/newVm.ts';

/** Two lab hosts with the simulated vmrun, used by an account without sudo. The cases build on each other. */

const [a, b, user] = ['n2', 'n3', 'guest'];
const folder = `${sharedMountPoint}/my VMs`;
let site: VmwareLab;
let outside = '';

const asUser = (host: string, script: string, ...given: string[]): Promise<string> =>
  site.lab.exec(host, ['runuser', '-u', user, '--', 'sh', '-ec', script, 'sh', ...given]);
const vmrun = (host: string, verb: string, vm: string, ...given: string[]): Promise<string> =>
  asUser(
    host,
    'setsid -w vmrun -T ws "$@" >/dev/null 2>&1 </dev/null',
    verb,
    `${folder}/${vm}/${vm}.vmx`,
    ...given,
  );
const authorize = async (host: string): Promise<string> =>
  await asUser(host, 'echo "$1" >>~/.ssh/authorized_keys', (await site.vmcl('vmware', 'key')).trim());
const runs = async (host: string, vm: string): Promise<boolean> =>
  (await asUser(host, 'vmrun -T ws list')).includes(`/${vm}.vmx`);
const vmsOf = ({ keeper }: VmwareSection, host: string) =>
  keeper?.hosts.find(({ name }) => name === host)?.state?.vms;
const tidy = () =>
  waitUntil('no snapshot or folder of Minime is left', async () => {
    const { stdout } = await run(['find', outside, '-name', '*-00000?.vmdk', '-o', '-name', 'minime-*']);
    return stdout === '';
  });

async function addVm(name: string, content: Buffer, vmx?: Record<string, string>): Promise<string> {
  const uuid = await newVm(`${outside}/.new`, name, { content, vmx });
  await site.lab.exec(a, ['chown', '-R', user, `${folder}/.new`]);
  await asUser(a, 'mv "$1/.new/$2" "$1"', folder, name);
  if (vmx === undefined) await vmrun(a, 'start', name, 'nogui');
  return uuid;
}

/** How often it has booted. Fails if two copies have ever written to the disk. */
async function bootsIn(image: string): Promise<number> {
  const raw = `${outside}/.records`;
  await must(['qemu-img', 'convert', '-U', '-Oraw', image, raw]);
  const records = await readRecords(raw);
  rmSync(raw);
  expect(records.map(({ tick }) => tick)).toEqual(records.map((_, index) => index + 1));
  const boots = records.map(({ boot }) => boot).filter((boot, index, all) => boot !== all[index - 1]);
  expect(new Set(boots).size).toBe(boots.length);
  return boots.length;
}
const hasBooted = (vm: string, times: number) =>
  waitUntil(
    `${vm} has booted ${times} times`,
    async () => (await bootsIn(`${outside}/${vm}/${vm}.vmdk`)) === times,
  );

beforeAll(async () => {
  site = await VmwareLab.start('vmware', { hosts: 0, machines: 2 });
  outside = `${site.lab.sharedDirectory}/my VMs`;
  await site.lab.exec(a, ['install', '-d', '-o', user, folder]);
  await site.vmcl('vmware', 'network', 'bridged', 'vmbr0');
  for (const host of [a, b]) {
    const install = 'cd /usr/local/bin; cat >vmrun; chmod 755 vmrun; ln -s vmrun vmware';
    await site.lab.exec(host, ['sh', '-ec', install], { stdin: readFileSync(vmrunSource, 'utf8') });
  }
});
afterAll(() => site?.lab.down());

it('one machine is added by commands', async () => {
  await authorize(a);
  const hostKey = (await asUser(a, 'cut -d" " -f1,2 /etc/ssh/ssh_host_ed25519_key.pub')).trim();
  const add = ['vmware', 'add', a, site.lab.host(a).address, '--host-key', hostKey, '--workstation', user];
  expect((await site.attempt(...add)).stderr).toContain('workstation.folders');
  expect(await site.vmcl(...add, '--folder', folder)).toContain('is added');
});

it('the console adds the other, and asks for no sudo', async () => {
  const console_ = await LabConsole.open(site.lab);
  onTestFinished(() => console_.close());
  await console_.addHosts([linux]);
  await console_.until('the host reports', ({ hosts }) => hosts[0]?.sections.cluster?.id !== undefined);
  await console_.confirmMembers();
  const clusterId = (await console_.view(linux)).sections.cluster?.id ?? '';
  const { address } = site.lab.host(b);
  await console_.call('vmware.findWorkstation', { address, user, identityFile: site.lab.sshKeyPath });
  const foundId = (await console_.snapshot()).foundEsxi?.[0]?.id ?? '';
  const host = { name: b, address, sshPort: 22, apiPort: 443 };
  await console_.call('vmware.add', { clusterId, foundId, host, folders: [folder] });
  expect((await site.status()).settings.hosts[1]?.workstation).toEqual({ user, folders: [folder] });
});

it('both machines pass their probe', async () => {
  for (const { product, steps } of await site.probes()) {
    expect(product).toBe('VMware Workstation 17.6.2');
    expect(steps.filter(({ result }) => result !== 'passed')).toEqual([]);
    expect(steps.map(({ step }) => step)).toEqual(expect.arrayContaining(['hashes', 'lock', 'takeover']));
  }
  await tidy();
});

it('a move to KVM begins, and the .vmx is copied', async () => {
  await addVm('mover', readFileSync(`${await compiledParts()}/records.bin`));
  await site.sees('mover', a);
  await site.until('it has Tools', (status) => vmsOf(status, a)?.[0]?.hasTools === true, 15);
  await site.prepare('mover');
  expect(await site.vmcl('vmware', 'vmx', 'mover')).toContain('displayName = "mover"');
});

it('a backup of a running VM sends only the blocks that have changed, and is restored to the other machine', async () => {
  const disk = Buffer.concat([Buffer.alloc(512), randomBytes(20 * MiB)], 64 * MiB);
  const uuid = await addVm('db', disk);
  await site.sees('db', a);
  expect((await site.backUp(uuid)).read).toBeGreaterThan(20 * MiB);
  for (const [offset, byte] of [
    [MiB, 1],
    [5 * MiB, 0],
    [50 * MiB, 2],
  ]) {
    await vmrun(a, 'monitor', 'db', `qemu-io sata0-0 "write -P ${byte} ${offset} 65536"`);
    disk.fill(byte, offset, offset + 65_536);
  }
  const { read, disks, consistency } = await site.backUp(uuid);
  expect([read, disks[0]?.via, consistency]).toEqual([3 * 65_536, 'hashes', 'crash']);
  await site.vmcl(
    'backup',
    'restore-to-vmware',
    uuid,
    '-r',
    repository,
    `--host=${b}`,
    '--datastore=my VMs',
    '--as=copy',
  );
  await must(['qemu-img', 'convert', '-Oraw', `${outside}/copy/copy-sda.vmdk`, `${outside}/.copy`]);
  expect(Buffer.compare(readFileSync(`${outside}/.copy`), disk)).toBe(0);
  const copy = await site.sees('copy', b);
  await site.vmcl('vmware', 'start', copy);
  expect(await runs(b, 'copy')).toBe(true);
  await tidy();
  for (const vm of [copy, uuid]) await site.vmcl('vmware', 'force-off', vm);
  expect(await site.backUp(uuid)).toMatchObject({ read: 0, consistency: 'clean' });
  expect((await site.backUp(uuid)).disks).toMatchObject([{ read: { what: 'changes' } }]);
});

it('the VM switches to KVM, and goes back', async () => {
  await site.move('mover', 'ready', 200);
  await site.vmcl('vmware', 'move', 'switch', 'mover');
  await site.move('mover', 'moved');
  expect([await site.runsOnKvm('mover'), await runs(a, 'mover')]).toEqual([true, false]);
  await site.until(
    'no machine lists it',
    (status) => !JSON.stringify(status.keeper?.hosts).includes('mover'),
  );
  await site.vmcl('vmware', 'move', 'go-back', 'mover', '--yes');
  await site.until('the move is undone', ({ moves }) => moves.length === 0);
  expect([await site.runsOnKvm('mover'), await runs(a, 'mover')]).toEqual([false, true]);
  await tidy();
  await hasBooted('mover', 2);
});

it('without a board, a VM waits for the word that its machine is off', async () => {
  await site.protect('mover');
  await site.lab.kill(a);
  await site.until(
    'it is reported',
    ({ problems }) => problems.some(({ id }) => id === 'vmware-vms-down'),
    60,
  );
  expect(await runs(b, 'mover')).toBe(false);
  await site.vmcl('vmware', 'confirm-off', a, '--yes');
  await waitUntil(`it runs on ${b}`, () => runs(b, 'mover'));
  await hasBooted('mover', 3);
});

it('the machine returns, is reported while it refuses the key, and loses its stale entry', async () => {
  // The lab writes authorized_keys anew at each boot.
  await site.lab.boot(a);
  await site.until('the refusal is reported', ({ problems }) =>
    problems.some(({ title }) => title.includes('does not accept the SSH key')),
  );
  await authorize(a);
  await site.until(
    `${a} is back without it`,
    (status) =>
      vmsOf(status, a)
        ?.map(({ name }) => name)
        .join() === 'db',
    30,
  );
  expect([await runs(a, 'mover'), await runs(b, 'mover')]).toEqual([false, true]);
});

it('a machine that is cut off is fenced before its VM starts on the other', async () => {
  const uuid = await site.sees('mover', b);
  const bmcs = await Bmcs.start(site.lab);
  try {
    await site.lab.exec(linux, [
      'apt-get',
      'install',
      '-y',
      '--no-install-recommends',
      'fence-agents-ipmilan',
      'ipmitool',
    ]);
    const { ip = '', ipport = '', username = '', password = '', ...options } = bmcs.parameters(b);
    const board = {
      agent: 'fence_ipmilan',
      address: ip,
      port: Number(ipport),
      user: username,
      password,
      options,
    };
    await site.call('vmware.protect', { hosts: [a, b], boards: { [b]: board } });
    await site.lab.cutLink(b, 0);
    // No lock can be tried, so the fencing waits five minutes.
    await waitUntil(`it runs on ${a}`, () => runs(a, 'mover'), { timerS: 300 + 60 });
    expect(await site.lab.isPowered(b)).toBe(false);
  } finally {
    await bmcs.stop();
  }
  await hasBooted('mover', 4);
  expect(await site.sees('mover', a)).toBe(uuid);
});

it('a start that never returns counts once the VM runs', async () => {
  const uuid = await addVm('slow', Buffer.alloc(0), { 'lab.hangs': 'TRUE' });
  await site.sees('slow', a);
  await site.vmcl('vmware', 'start', uuid);
  expect(await runs(a, 'slow')).toBe(true);
});

it('a machine that is removed no longer has the key', async () => {
  await site.vmcl('vmware', 'protect', '--off', a, b);
  await site.vmcl('vmware', 'remove', a);
  expect(await asUser(a, 'cut -d" " -f1 ~/.ssh/authorized_keys')).toBe('ssh-ed25519\n');
});
