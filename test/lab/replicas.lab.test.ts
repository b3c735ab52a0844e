import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { buildProduct } from '../support/openLab.ts';
import { ballastBytes, Recorder, recorderDisks } from './backup/recorder.ts';
import { must } from './command.ts';
import { localDirectory } from './guestXml.ts';
import { rootDirectory } from './names.ts';
import { recordsIn } from './replicas/recorded.ts';
import { ReplicaSite } from './replicas/replicaSite.ts';

describe('replicas on three hosts that share nothing', { concurrent: false }, () => {
  const vm = 'recorder';
  let site, guest, uuid;

  const expectSame = async (host, disks = recorderDisks) => {
    await site.sh(host, `virsh suspend ${vm} || true`);
    const peer = await site.untilReplicated(host, vm);
    const [here, there] = [host, peer].map((each) => rootDirectory(site.lab.name, each) + localDirectory);
    for (const disk of disks)
      await must([
        'sh',
        '-c',
        `qemu-img compare -U ${here}/${vm}-${disk}.qcow2 ${there}/.minime-replicas/${uuid}-*-${disk}`,
      ]);
    await site.sh(host, `virsh resume ${vm} || true`);
  };
  const untilError = (pattern) =>
    site.console.until(`n1 says ${pattern}`, async () =>
      pattern.test((await site.sent('n1', vm))?.error?.message),
    );
  /** libvirt refuses some commands during a pass. */
  const betweenPasses = (command) =>
    site.sh('n1', `for try in $(seq 30); do ${command} && exit; sleep 1; done; exit 1`);

  beforeAll(async () => {
    buildProduct();
    site = await ReplicaSite.open('replicas', 'three');
    guest = await Recorder.start(site.lab, 'n1', vm, '', localDirectory);
    uuid = await site.sh('n1', `virsh domuuid ${vm}`);
  });
  afterAll(() => site?.close());

  test('protects a VM, and proves it by a trial start', async () => {
    await site.sh('n1', `vmcl replica add ${vm} --to n2`);
    await expectSame('n1');
    await site.console.until(
      'it is tried',
      async () => (await site.console.view('n2')).sections.trials?.trials[0]?.obstacles.length === 0,
      120_000,
    );
    const protection = async () => (await site.console.view('n1')).sections.vms.vms[0].protection;
    await site.console.until('it is protected', async () => (await protection()).protected);
    expect((await protection()).replicaOn).toBe('n2');
  });

  // The guest is paused: the sample that each backup compares would notice more than one write.
  test('the first backup after a move has a write from before it', async () => {
    const backUp = `vmcl backup run ${vm} -r /var/backups/vms`;
    await site.sh(
      'n1',
      `virsh suspend ${vm}; mount --mkdir -t tmpfs backups /var/backups/vms; vmcl backup init /var/backups/vms; ${backUp}
      virsh qemu-monitor-command ${vm} --hmp 'qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend "aio_write -q -P 7 137M 4k"'`,
    );
    await site.move(vm, 'n1', 'n2');
    await site.move(vm, 'n2', 'n1');
    const said = await site.sh('n1', `${backUp} 2>&1`);
    const image = await site.sh(
      'n1',
      `ls /var/backups/vms/${uuid}/2*/vda.qcow2 /var/backups/vms/${uuid}/2*/vda.raw | tail -1`,
    );
    await site.sh(
      'n1',
      `qemu-io -r -c 'read -P 7 137M 4k' ${image}; qemu-img compare -U ${localDirectory}/${vm}-vda.qcow2 ${image}`,
    );
    expect(said).toMatch(/read whole.*bitmap/);
    await expectSame('n1');
  });

  test('moves it without a loss, also to a third host', async () => {
    await site.move(vm, 'n1', 'n3');
    await expectSame('n3');
    await site.move(vm, 'n3', 'n1');
    await guest.expectStillWriting();
    await site.sh('n1', `virsh suspend ${vm}`);
    expect(await recordsIn(site.lab, 'n1', `${localDirectory}/${vm}-DISK.qcow2`)).toBeGreaterThan(1000);
    await expectSame('n1');
  });

  test('moves a volume of a pool, a link and a linked clone there and back', async () => {
    await site.lab.addVm('n1', { name: 'kinds', disk: 'local' });
    const sources = {
      vdb: `type="volume"><source pool="kinds" volume="kinds-vdb"/>`,
      vdc: `type="file"><source file="${localDirectory}/link"/>`,
      vdd: `type="file"><source file="${localDirectory}/kinds-vdd"/>`,
    };
    await site.sh(
      'n1',
      `cd ${localDirectory}; for each in kinds-vdb kinds-vdc template; do qemu-img create -f qcow2 $each 4M; qemu-io -c 'write -P 7 1M 1M' $each; done
      ln -s kinds-vdc link; qemu-img create -f qcow2 -F qcow2 -b template kinds-vdd; virsh pool-create-as kinds dir --target $PWD`,
    );
    for (const [disk, source] of Object.entries(sources))
      await site.sh(
        'n1',
        `echo '<disk ${source}<driver name="qemu" type="qcow2"/><target dev="${disk}"/></disk>' | virsh attach-device kinds /dev/stdin --config`,
      );
    await site.sh('n1', 'virsh start kinds; vmcl replica add kinds --to n2');
    for (const [from, to] of [
      ['n1', 'n2'],
      ['n2', 'n1'],
    ]) {
      await site.untilReplicated(from, 'kinds');
      await site.move('kinds', from, to);
      await site.untilReplicated(to, 'kinds');
      expect(await site.sh(to, 'virsh dumpxml kinds --inactive')).not.toContain('minime-move');
      for (const disk of Object.keys(sources))
        await site.sh(
          to,
          `qemu-io -rU --image-opts -c 'read -P 7 1M 1M' driver=qcow2,backing=,file.filename=${localDirectory}/kinds-${disk}`,
        );
    }
  });

  test('leaves no checkpoint of a VM that ends during a pass', async () => {
    await site.sh(
      'n1',
      `virsh qemu-monitor-command kinds --hmp 'qemu-io -d /machine/peripheral/virtio-disk1/virtio-backend "aio_write -q -P 8 0 4M"'
      timeout 40 sh -c 'until ls /var/lib/libvirt/qemu/checkpoint/kinds/*.xml 2>/dev/null; do sleep 0.02; done'
      virsh destroy kinds; vmcl replica remove kinds --yes`,
    );
    await betweenPasses('virsh undefine kinds');
    await site.sh('n1', 'virsh pool-destroy kinds');
    expect(await site.lab.guests.list('n1', 'all')).not.toContain('kinds');
  });

  test('follows a disk that grows or is added, and names a raw one', async () => {
    const attach = (disk, format) =>
      site.sh(
        'n1',
        `cd ${localDirectory}; head -c 3M /dev/urandom >data; qemu-img convert -O ${format} data ${vm}-${disk}.${format}; virsh attach-disk ${vm} $PWD/${vm}-${disk}.${format} ${disk} --subdriver ${format} --config`,
      );
    await betweenPasses(`virsh blockresize ${vm} vdb 300M`);
    await expectSame('n1');
    await site.sh('n1', `virsh destroy ${vm}`);
    await expectSame('n1');
    await attach('vdc', 'qcow2');
    await attach('vdd', 'raw');
    await untilError(/vdd is raw/);
    await site.sh(
      'n1',
      `cd ${localDirectory}; virsh detach-disk ${vm} vdd --config; qemu-img create -f qcow2 -o data_file=$PWD/data split 3M
      virsh attach-disk ${vm} $PWD/split vdd --subdriver qcow2 --config`,
    );
    await untilError(/vdd keeps its data in another file/);
    await site.sh('n1', `virsh detach-disk ${vm} vdd --config`);
    await betweenPasses(`virsh start ${vm}`);
    await expectSame('n1', [...recorderDisks, 'vdc']);
  });

  test('names a disk that is defined as another file than it runs on', async () => {
    const edit = (script) =>
      site.sh('n1', `virsh dumpxml ${vm} --inactive | sed '${script}' | virsh define /dev/stdin`);
    await edit('s/-vdc.qcow2/-next.qcow2/');
    await untilError(/vdc runs on .*-vdc.qcow2, but is defined as .*-next.qcow2/);
    expect(await site.sh('n1', `cat /var/lib/minime/replicas/${uuid}.source.json`)).not.toContain('-next');
    await edit('s/-next.qcow2/-vdc.qcow2/');
    await expectSame('n1');
  });

  test('says that a definition without its mark loses nothing', async () => {
    await site.sh(
      'n1',
      `virsh dumpxml ${vm} --inactive | sed '/<metadata>/,/<.metadata>/d' | virsh define /dev/stdin`,
    );
    expect(await site.sh('n1', `vmcl copies choose ${vm} --host n1`)).toContain('It loses nothing');
    await site.sh('n1', `vmcl copies choose ${vm} --host n1 --yes`);
    await expectSame('n1');
  });

  test('follows a return to a snapshot', async () => {
    for (const what of ['take', 'revert', 'delete']) {
      await site.operate('vm.changeSnapshot', {
        node: 'n1',
        uuid,
        change: { what, name: 'before', description: '' },
      });
      await guest.expectStillWriting();
      await expectSame('n1');
    }
  });

  test('follows a return to a snapshot with virsh, running and off', async () => {
    const hasBitmaps = () =>
      site.sh('n1', `grep -ls 'isInImages.:true' /run/minime/bitmaps/${uuid}/* || true`);
    await betweenPasses(`virsh snapshot-create-as ${vm} by-hand`);
    await expect.poll(hasBitmaps).toBe('');
    await expectSame('n1');
    await betweenPasses(`virsh snapshot-revert ${vm} by-hand`);
    await guest.expectStillWriting();
    await expectSame('n1');
    await site.sh('n1', `virsh destroy ${vm}`);
    await expectSame('n1');
    await betweenPasses(`virsh snapshot-revert ${vm} by-hand`);
    await betweenPasses(`virsh snapshot-delete ${vm} by-hand`);
    await guest.expectStillWriting();
    await expectSame('n1');
  });

  test('names a dead peer, and goes on when that is back', async () => {
    await site.lab.kill('n2');
    await untilError(/n2 does not answer/);
    await guest.expectStillWriting();
    await site.lab.boot('n2');
    await site.untilHealthy();
    await expectSame('n1');
  });

  test('fails over with its UEFI variables, and sends only differences back', async () => {
    await site.lab.addVm('n1', { name: 'uefi', disk: 'local', nvram: true });
    await site.sh('n1', 'virsh start uefi; vmcl replica add uefi');
    await site.untilReplicated('n1', 'uefi');
    const since = Date.now();
    await site.lab.kill('n1');
    expect((await site.failover('n1', 'uefi', since)).lostS).toBeLessThan(300);
    await guest.on('n2').expectStillWriting();
    await site.lab.boot('n1');
    await site.untilHealthy();
    await site.untilReplicated('n2', vm);
    const { sent } = await site.sent('n2', vm);
    await site.sh('n2', `vmcl replica add ${vm} --to n1`);
    await site.console.until('n1 has the replica', async () => (await site.sent('n2', vm)).peer === 'n1');
    expect((await site.sent('n2', vm)).sent - sent).toBeLessThan(ballastBytes);
    expect(await site.lab.guests.list('n1', 'all')).toEqual([]);
    await expectSame('n2');
  });

  test('is not removed while a VM needs its restore point', async () => {
    await site.lab.addVm('n3', { name: 'late', disk: 'local' });
    await site.sh(
      'n3',
      `mount --mkdir -t tmpfs backups /var/backups/vms; vmcl backup init /var/backups/vms; vmcl backup run late -r /var/backups/vms
      vmcl backup restore late -r /var/backups/vms --replace --at-once --into ${localDirectory} --yes`,
    );
    await expect(site.operate('deploy.removeCluster', { confirm: 'lab' })).rejects.toThrow(
      'late on n3 are not yet copied',
    );
  });
});
