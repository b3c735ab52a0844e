import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { Snapshots } from '../../../../src/host/adapters/linux/libvirt/snapshots/snapshots.ts';
import type { Manifest } from '../../../../src/host/backup/targets/repository/points/manifest.ts';
import { Lab } from '../../../lab/lab.ts';
import { sharedMountPoint as shared } from '../../../lab/names.ts';
import { repository, VmwareLab } from '../../../lab/vmware/vmwareLab.ts';
import { LabConsole } from '../../../support/labConsole.ts';
import { filesIn, type Recording } from '../../formats/recording.ts';
import { LabRecorder } from './labRecorder.ts';
import { recordBucket, recordUsbDisk } from './vaults.ts';

const name = process.env.MINIME_LAB ?? 'samples';
const place = `-r ${repository}`;

/** A single lab host backs up real VMs of KVM and one of a simulated ESXi host, and fills two vaults. */
export async function recordHost(): Promise<Recording> {
  try {
    const site = await VmwareLab.start(name, { hosts: 1 }, async (lab) => {
      await prepareHost(new LabRecorder(lab));
      return await LabConsole.open(lab);
    });
    const recorder = new LabRecorder(site.lab);
    await backUpKvm(recorder);
    await backUpVmware(recorder, site);
    await usePoints(recorder);
    const sums = await restoredSums(recorder);
    recorder.keep('restore points', { files: await recorder.files({ repository }), sums });
    await recordBucket(recorder, sums);
    await recordUsbDisk(recorder, sums);
    await damageEarlyPoint(recorder);
    await trustReadOnly(recorder);
    await keepSnapshot(recorder);
    return recorder.recording;
  } finally {
    await Lab.down(name);
  }
}

/** Only a host that is not set up yet makes a key of its own for its backups. */
async function prepareHost(recorder: LabRecorder): Promise<void> {
  const { lab } = recorder;
  cpSync('out/host/vmcl.cjs', join(lab.sharedDirectory, 'vmcl.cjs'));
  await recorder.shell(`apt-get -q update; apt-get install -qy --no-install-recommends nodejs swtpm-tools
    systemctl restart libvirtd; cd ${shared}
    for disk in web web-data secure; do
      qemu-img convert -f raw -O qcow2 boot/guest.bin $disk.qcow2; qemu-img resize $disk.qcow2 1M
    done`);
  await lab.addVm('n1', { name: 'web', screen: 'without-server' });
  await lab.addVm('n1', { name: 'secure', nvram: true });
  await recorder.shell(`virsh attach-disk web ${shared}/web-data.qcow2 vdb --subdriver qcow2 --config
    cd ${shared}; node vmcl.cjs backup init ${shared}/early --on-system-disk
    node vmcl.cjs backup run web -r ${shared}/early --reserve 10 --exclude vdb`);
}

/** `web` runs, and has two disks. `secure` is off, and has UEFI, a TPM, a virtual network and a USB device. */
async function backUpKvm(recorder: LabRecorder): Promise<void> {
  const addDevices = (xml: string): Promise<string> =>
    recorder.shell(
      `virsh dumpxml --inactive secure | sed "s|</devices>|${xml}&|" >/tmp/vm; virsh define /tmp/vm`,
    );
  await addDevices("<tpm model='tpm-crb'><backend type='emulator' version='2.0'/></tpm>");
  await recorder.shell(
    'virsh start --paused secure; virsh destroy secure; cat >/tmp/network; virsh net-define /tmp/network',
    "<network><name>office</name><forward mode='bridge'/><bridge name='vmbr0'/></network>",
  );
  await addDevices("<interface type='network'><source network='office'/></interface>");
  await addDevices(
    "<hostdev mode='subsystem' type='usb'><source><vendor id='0x1234'/><product id='0xbeef'/></source></hostdev>",
  );
  await recorder.output('backup-run-off', `backup run secure ${place} --reserve 10`);
  await recorder.shell('virsh start web');
  await recorder.output('backup-run-first', `backup run web ${place} --reserve 10`);
  await recorder.shell(
    `virsh qemu-monitor-command web --hmp 'qemu-io -d /machine/peripheral/virtio-disk1/virtio-backend "write -P 7 64k 4k"'`,
  );
  const point = await recorder.output<Manifest>('backup-run', `backup run web ${place} --reserve 10`);
  await recorder.shell(`virsh destroy web; vmcl backup keep web ${point.name} ${place}`);
}

async function backUpVmware(recorder: LabRecorder, site: VmwareLab): Promise<void> {
  const esxi = site.site.host('e1');
  await site.add(esxi);
  await site.probes();
  await esxi.addVm({ name: 'crm', disks: [{ sizeMiB: 1 }] });
  const uuid = await site.sees('crm');
  await esxi.write('crm', 'scsi0:0', 4096, Buffer.alloc(4096, 'crm'));
  await recorder.output('backup-run-vmware', `backup run ${uuid} ${place}`);
  const target = '--host e1 --datastore shared --as crm-copy';
  await recorder.output('backup-restore-to-vmware', `backup restore-to-vmware ${uuid} ${place} ${target}`);
}

async function usePoints(recorder: LabRecorder): Promise<void> {
  await recorder.output('backup-test-boot', `backup test-boot web ${place} --wait 4`);
  await recorder.output(
    'backup-restore-as',
    `backup restore web ${place} --into ${shared} --as web-now --at-once`,
  );
  // Otherwise the agent might finish the restore first.
  await recorder.shell('systemctl stop minime-agent; virsh start web-now');
  await recorder.output('backup-finish', `backup finish web-now ${place}`);
  await recorder.output('backup-stop', 'backup stop');
  await recorder.shell(`virsh destroy web-now; systemctl start minime-agent
    vmcl backup verify ${place}; vmcl autostart keep web`);
  await recorder.output('self-test', 'self-test', { codes: [0, 6] });

  // The host is its own backup machine.
  const { address, sshPort } = recorder.lab.host('n1');
  await recorder.shell(`cd /root/.ssh; ssh-keygen -qN '' -t ed25519 -f id_ed25519; cat id_ed25519.pub >>authorized_keys
    ssh-keyscan -p ${sshPort} ${address} >>known_hosts`);
  const machine = `ssh://root@${address}:${sshPort}${shared}/machine`;
  await recorder.output('backup-add-machine', `backup add-machine ${machine}`);
  await recorder.output('backup-remove-machine', `backup remove-machine ${machine}`);
}

async function restoredSums(recorder: LabRecorder): Promise<Record<string, string>> {
  const { points } = JSON.parse(await recorder.shell(`vmcl backup list ${place} --json`)) as {
    points: Manifest[];
  };
  const sums: Record<string, string> = {};
  for (const { vm, name: point } of points) {
    const lines = await recorder.shell(`cd "$(mktemp -d)"
      vmcl backup restore ${vm.uuid} ${place} --point ${point} --into "$PWD" --format raw >/dev/null; sha256sum *.raw`);
    for (const [, sum = '', disk] of lines.matchAll(/^(\w+) .*-(\w+)\.raw$/gm))
      sums[`${vm.uuid}/${point}/${disk}`] = sum;
  }
  return sums;
}

/** This point is signed with the host's own key, and its verification has something to note. */
async function damageEarlyPoint(recorder: LabRecorder): Promise<void> {
  const early = `${shared}/early`;
  await recorder.shell(`qemu-io -c 'write -P 1 0 4k' ${early}/*/*/vda.qcow2`);
  await recorder.output('backup-verify-damaged', `backup verify -r ${early}`, { codes: [5] });
  recorder.keep('a damaged point from before the set-up', {
    files: await recorder.files({ repository: early }),
  });
}

/** A host keeps its signatures itself if it cannot write them into the repository of another site. */
async function trustReadOnly(recorder: LabRecorder): Promise<void> {
  const from = join(import.meta.dirname, '../../0.1.0/backup/repository');
  cpSync(from, join(recorder.lab.sharedDirectory, 'foreign'), { recursive: true });
  const foreign = `${shared}/foreign`;
  await recorder.shell(`mount --bind -o ro ${foreign} ${foreign}; vmcl backup trust -r ${foreign}`);
  const files = Object.entries(await recorder.files({ repository: foreign }));
  const isNeeded = /^(etc|state\/signatures)\/|\/(repository|manifest)\./;
  recorder.keep('a read-only repository', {
    files: Object.fromEntries(files.filter(([path]) => isNeeded.test(path))),
  });
}

/** A host keeps this file only for a moment of a migration, so its writer is called directly. It needs no tools. */
async function keepSnapshot(recorder: LabRecorder): Promise<void> {
  const uuid = (await recorder.shell('virsh domuuid web-now')).trim();
  const xml = await recorder.shell(`virsh snapshot-create-as web-now before >/dev/null
    cat /var/lib/libvirt/qemu/snapshot/web-now/before.xml`);
  const kept = join(recorder.lab.sharedDirectory, 'snapshots');
  await new Snapshots({} as never, {} as never, { kept, libvirt: kept }).keep(uuid, [
    { kind: 'snapshot', xml },
  ]);
  recorder.keep('a snapshot on its way', { files: filesIn({ 'state/snapshots': kept }) });
}
