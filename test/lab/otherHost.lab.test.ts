import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { buildHostProgram } from '../../scripts/build/hostProgram.ts';
import { sha256 } from '../../src/host/backup/targets/repository/points/manifest.ts';
import { noteProgress } from '../support/progress.ts';
import { guestXml } from './guestXml.ts';
import { type Lab } from './lab.ts';
import { bareHost, define, repository, shell } from './recovery/hosts.ts';

/** Definitions of other hosts, restored with the libvirt and QEMU of Debian 13. */

let lab: Lab;
const disks = '/srv/vms/restored';

const vmcl = async (words: string) => {
  const { exitCode, stdout, stderr } = await lab.run('n1', [
    'node',
    '/srv/vms/vmcl.cjs',
    'backup',
    ...words.split(' '),
    '-r',
    repository,
  ]);
  noteProgress(words);
  return { exitCode, said: stdout + stderr };
};
const must = async (words: string): Promise<string> => {
  const { exitCode, said } = await vmcl(words);
  if (exitCode !== 0) throw new Error(`${words}: exit code ${exitCode}\n${said}`);
  return said;
};
const restore = (name: string): string => `restore ${name} --any-key --replace --yes --into ${disks}`;

type Edit = (xml: string) => string;

/** Backs a VM up and deletes it. Its point gets a definition that this libvirt would not have taken. */
async function lose(name: string, edit: Edit): Promise<string> {
  await lab.addVm('n1', { name });
  const uuid = await shell(lab, `virsh domuuid ${name}`);
  await must(`run ${name}`);
  await lab.guests.remove('n1', name);
  const folder = join(lab.sharedDirectory, 'backups', uuid);
  const [point = ''] = await readdir(folder);
  const [path, manifest] = [join(folder, point, 'domain.xml'), join(folder, point, 'manifest.json')];
  const before = sha256(await readFile(path));
  await writeFile(path, edit(guestXml({ name }).replace('</name>', `</name><uuid>${uuid}</uuid>`)));
  await writeFile(manifest, (await readFile(manifest, 'utf8')).replace(before, sha256(await readFile(path))));
  return uuid;
}

const machine =
  (type: string): Edit =>
  (xml) =>
    xml.replace('"q35"', `"${type}"`);
const inside =
  (tag: string, more: string): Edit =>
  (xml) =>
    xml.replace(`</${tag}>`, `${more}</${tag}>`);
const ofRhel: Edit = (xml) =>
  inside(
    'domain',
    "<cpu mode='host-passthrough'/><seclabel type='dynamic' model='selinux' relabel='yes'/>",
  )(
    machine('pc-q35-rhel9.4.0')(xml)
      .replace('type="qemu"', 'type="kvm"')
      .replace('/usr/bin/qemu-system-x86_64', '/usr/libexec/qemu-kvm'),
  );

beforeAll(async () => {
  lab = await bareHost('otherhost', '13', noteProgress);
  await buildHostProgram(join(lab.sharedDirectory, 'vmcl.cjs'));
  await shell(
    lab,
    `apt-get -q update; apt-get -qy --no-install-recommends install nodejs
    mkdir ${disks}; node /srv/vms/vmcl.cjs backup init ${repository} --on-system-disk`,
  );
});
afterAll(() => lab?.down());

test.each<[string, Edit, RegExp]>([
  ['old', machine('pc-i440fx-2.1'), /no machine type pc-i440fx-2.1, so the VM gets pc-i440fx-\d/],
  ['ubuntu', machine('pc-i440fx-noble'), /gets pc-i440fx-8.2/],
  ['rhel', ofRhel, /no \/usr\/libexec\/qemu-kvm.*gets pc-q35-.*no KVM.*selinux/s],
  ['removed-cpu', inside('domain', '<cpu><model>Icelake-Client</model></cpu>'), /CPU Icelake-Client/],
  [
    'other-cpu',
    inside('domain', "<cpu check='partial'><model>Skylake-Server</model></cpu>"),
    /CPU Skylake-Server/,
  ],
  [
    'tuned',
    inside(
      'domain',
      `<cputune><vcpupin vcpu='0' cpuset='900'/></cputune><numatune><memory nodeset='9'/></numatune>
    <memoryBacking><hugepages><page size='16384'/></hugepages></memoryBacking>`,
    ),
    /not pinned.*not bound.*ordinary memory/s,
  ],
  [
    'desktop',
    inside(
      'devices',
      `<graphics type='spice' autoport='yes'/><video><model type='qxl' ram='65536'/></video>
    <channel type='spicevmc'><target type='virtio' name='com.redhat.spice.0'/></channel>
    <redirdev bus='usb' type='spicevmc'/><sound model='ich9'/><audio id='1' type='spice'/>`,
    ),
    /no spice display.*qxl/s,
  ],
  [
    'secure-boot',
    inside(
      'os',
      `<loader readonly='yes' secure='yes' type='pflash'>/usr/share/edk2/ovmf/OVMF_CODE.secboot.fd</loader>
    <nvram template='/usr/share/edk2/ovmf/OVMF_VARS.secboot.fd'>/var/lib/libvirt/qemu/nvram/a.fd</nvram>`,
    ),
    /gets \/usr\/share\/OVMF\/OVMF_CODE_4M.ms.fd/,
  ],
  ['bios', inside('os', "<loader type='rom'>/usr/share/qemu-kvm/bios.bin</loader>"), /own BIOS/],
])('%s comes back and starts, and a note says what differs', async (name, edit, note) => {
  await lose(name, edit);
  expect(await must(restore(name))).toMatch(note);
  await shell(lab, `virsh start ${name} --paused; virsh destroy ${name}`);
});

test('so does a copy that runs from its restore point, and a test boot', async () => {
  await lose('shared', ofRhel);
  await must('trust');
  expect(await must(`restore shared --as second --at-once --into ${disks}`)).toContain('qemu-kvm');
  await shell(lab, 'virsh start second; virsh destroy second');
  expect((await vmcl('test-boot shared --wait 5')).said).toContain(
    'so the VM uses /usr/bin/qemu-system-x86_64',
  );
});

test('a definition that fits is left alone', async () => {
  await lose('plain', inside('domain', "<cpu check='none'><model>Skylake-Server</model></cpu>"));
  expect(await must(restore('plain'))).not.toContain('This host');
});

test('an unknown refusal comes before the copy, and basic hardware is the way out', async () => {
  await lose('odd', inside('devices', "<panic model='of-the-future'/>"));
  expect((await vmcl(restore('odd'))).said).toMatch(/No disk was copied.*of-the-future.*--basic-hardware/s);
  expect(await shell(lab, `ls -A ${disks}; virsh list --all --name`)).not.toMatch(/odd|minime-/);
  expect(await must(`${restore('odd')} --basic-hardware`)).toContain('left out: panic.');
  await shell(lab, 'virsh start odd --paused; virsh destroy odd');
  expect(await must(`${restore('secure-boot')} --basic-hardware`)).toContain('basic hardware');
});

test('a copy of the repository brings networks and pools back, without options for dnsmasq', async () => {
  await define(
    lab,
    'net-define',
    `<network xmlns:dnsmasq='http://libvirt.org/schemas/network/dnsmasq/1.0'><name>my lan</name>
    <bridge name='virbr5'/><ip address='192.168.78.1' prefix='24'><dhcp><host mac='52:54:00:00:00:09' ip='192.168.78.9'/></dhcp></ip>
    <dnsmasq:options><dnsmasq:option value='dhcp-script=/bin/true'/></dnsmasq:options></network>`,
  );
  await lab.addVm('n1', { name: 'wired' });
  await shell(
    lab,
    `virsh attach-interface wired network 'my lan' --config; virsh attach-interface wired network default --config
    mkdir -p /data/vms; truncate -s 1M /data/vms/b; virsh attach-disk wired /data/vms/b vdb --config
    virsh pool-define-as data dir --target /data/vms
    vmcl() { node /srv/vms/vmcl.cjs backup "$@"; }
    vmcl init /srv/vms/first --on-system-disk; vmcl run wired -r /srv/vms/first; vmcl copy wired -r /srv/vms/first --to ${repository}
    virsh undefine wired; virsh net-undefine 'my lan'; virsh pool-undefine data; rm -r /data/vms`,
  );
  await define(lab, 'net-define', "<network><name>other</name><bridge name='virbr5'/></network>");
  expect(await must(`restore wired --replace --into ${disks}`)).toMatch(
    /my lan, which is missing.*default, which is off/s,
  );
  expect(await must('restore wired --replace --yes --with-networks')).toContain('/data/vms/wired-vdb.qcow2');
  const network = await shell(lab, "virsh start wired --paused; virsh net-dumpxml 'my lan'");
  expect(network).toContain('192.168.78.9');
  expect(network).not.toContain('dhcp-script');
});

test('a pool whose folder this host has under another name does not stop the restore', async () => {
  await shell(
    lab,
    `virsh destroy wired; virsh pool-destroy data; virsh pool-undefine data
    virsh pool-define-as own dir --target /data/vms`,
  );
  expect(await must('restore wired --replace --yes --with-networks')).toContain('does not get the pool data');
});

test('two VMs of one name are told apart, and the name means the present one', async () => {
  const [first, second] = [await lose('twin', (xml) => xml), await lose('twin', (xml) => xml)];
  for (const { said } of [await vmcl('list twin --any-key'), await vmcl(restore('twin'))])
    for (const uuid of [first, second]) expect(said).toContain(uuid);
  await must(restore(second));
  expect(await must(`${restore('twin')} --json`)).toContain(second);
  expect((await vmcl(restore(first))).said).toContain('another VM that is called twin');
});
