import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { LabConsole } from '../support/labConsole.ts';
import { buildProduct } from '../support/openLab.ts';
import { guestNvramPath, localDirectory } from './guestXml.ts';
import { Lab } from './lab.ts';
import { ReplicaSite } from './replicas/replicaSite.ts';

describe('replicas on two hosts whose data disks are trimmed, come late or die', {
  concurrent: false,
}, () => {
  const spare = '/dev/disk/by-id/minime-lab-spare';
  let site;

  const until = (what, condition) => site.console.until(what, condition, 240_000);
  const works = (host, script) =>
    site.sh(host, script).then(
      () => true,
      () => false,
    );
  const runs = (host, vm) => works(host, `virsh list --state-running --name | grep -qx ${vm}`);
  const holds = (host, file, pattern) => works(host, `qemu-io -rU -c 'read -P ${pattern}' ${file}`);
  const statesOf = async (host, vm) =>
    JSON.parse(await site.sh(host, `vmcl replica states ${vm} --json`)).states;

  async function addReplicated(name, { folder, before = 'true', nvram = false }) {
    await site.lab.addVm('n1', { name, disk: 'local', nvram });
    await site.sh('n2', `mkdir -p ${folder}`);
    await site.sh(
      'n1',
      `mkdir -p ${folder}; mv ${localDirectory}/${name}.qcow2 ${folder}
      virsh dumpxml ${name} | sed "s#${localDirectory}#${folder}#; s#<driver name='qemu'#& discard='unmap'#" >/root/vm.xml
      virsh define /root/vm.xml; ${before}; virsh start ${name}; vmcl replica add ${name}`,
    );
    await site.untilReplicated('n1', name);
  }

  beforeAll(async () => {
    buildProduct();
    // This lab has a spare disk that can break, and the kernel of a UEFI guest. The cluster uses no shared storage.
    site = new ReplicaSite(await LabConsole.open(await Lab.fresh({ name: 'repldisks', hosts: 3 })), [
      'n1',
      'n2',
    ]);
    await site.console.addHosts();
    await site.deploy('witness');
  });
  afterAll(() => site?.close());

  test('a trim of 100 GiB is not read, and frees the space in the replica', async () => {
    await addReplicated('thin', { folder: '/thin', before: 'qemu-img resize -q /thin/thin.qcow2 100G' });
    await site.guestIo('n1', 'thin', 'aio_write -q -P 9 64M 64M', 'aio_write -q -P 5 2G 64M', 'flush');
    const backUp = 'vmcl backup run thin -r /var/backups/vms --limit 0';
    await site.sh('n1', `vmcl backup init /var/backups/vms --on-system-disk; ${backUp}`);
    await site.untilReplicated('n1', 'thin');
    const replicaMiB = async () =>
      Number(await site.sh('n2', 'du -m /thin/.minime-replicas/*-vda | cut -f1'));
    expect(await replicaMiB()).toBeGreaterThanOrEqual(128);

    await site.guestIo('n1', 'thin', ...Array.from({ length: 99 }, (_, at) => `discard -q ${at + 1}G 1G`));
    const trimmedAt = Date.now();
    await site.untilReplicated('n1', 'thin');
    console.log(`The replica had the trim after ${Date.now() - trimmedAt} ms.`);
    await until('the space is freed', async () => (await replicaMiB()) < 96);
    expect(await holds('n2', '/thin/.minime-replicas/*-vda', '9 64M 64M')).toBe(true);
    expect(await holds('n2', '/thin/.minime-replicas/*-vda', '0 2G 64M')).toBe(true);
    const [read, amount, unit] = /([\d.]+) (\w+) read/.exec(await site.sh('n1', backUp));
    console.log(`The backup after the trim: ${read}.`);
    expect(amount * { B: 1, KiB: 2 ** 10, MiB: 2 ** 20 }[unit]).toBeLessThan(64 * 2 ** 20);
    await site.sh('n1', 'virsh destroy thin');
  });

  test('a host whose disk has died names the VM, and hands it over', async () => {
    await site.sh('n1', `mkfs.ext4 -q -F ${spare}; mount --mkdir ${spare} /raid`);
    await addReplicated('mail', { folder: '/raid' });
    await site.guestIo('n1', 'mail', 'aio_write -q -P 3 16M 1M', 'flush');
    await site.untilReplicated('n1', 'mail');
    await site.lab.breakDisk('spare', 'unwritable');
    const brokenAt = Date.now();
    await until('an error names mail', async () =>
      (await site.console.view('n1')).sections.failover.problems.some(
        ({ id, stranded }) => id === 'vm-disk-failed' && stranded[0].name === 'mail',
      ),
    );
    console.log(`The dead disk was reported after ${Date.now() - brokenAt} ms.`);
    await site.sh('n2', 'vmcl replica start mail --yes');
    expect([await runs('n1', 'mail'), await runs('n2', 'mail')]).toEqual([false, true]);
    expect(await holds('n2', '/raid/mail.qcow2', '3 16M 1M')).toBe(true);
    await site.sh('n2', 'virsh destroy mail');
    await site.lab.mendDisk('spare');
  });

  test('a disk that is cut short does not overwrite its replica, which starts', async () => {
    await addReplicated('cut', { folder: '/cut' });
    await site.guestIo('n1', 'cut', 'aio_write -q -P 4 16M 8M', 'flush');
    await site.untilReplicated('n1', 'cut');
    await site.sh('n1', 'virsh destroy cut');
    await site.untilReplicated('n1', 'cut');
    // What a compaction leaves that is interrupted.
    await site.sh(
      'n1',
      'cd /cut; qemu-img convert -U -O qcow2 cut.qcow2 new; truncate -s 4M new; mv new cut.qcow2',
    );
    await until('n1 calls the disk damaged', async () =>
      (await site.sent('n1', 'cut'))?.diskFault?.message.includes('is damaged'),
    );
    await expect(
      site.sh('n1', 'vmcl replica remove cut 2>&1 | grep "all that is left"'),
    ).resolves.toBeTruthy();
    await site.sh('n2', 'vmcl replica start cut --yes');
    expect(await holds('n2', '/cut/cut.qcow2', '4 16M 8M')).toBe(true);
    await site.sh('n2', 'virsh destroy cut');
  });

  test('neither does one that is cut short while its VM runs, and has grown again by the shutdown', async () => {
    await addReplicated('live', { folder: '/live' });
    await site.guestIo('n1', 'live', 'aio_write -q -P 7 16M 8M', 'flush');
    await site.untilReplicated('n1', 'live');
    await site.untilReplicated('n1', 'live');
    await site.sh('n1', 'truncate -s 1M /live/live.qcow2');
    const isReported = async () => (await site.sent('n1', 'live'))?.diskFault?.message.includes('cut short');
    await until('n1 reports the cut', isReported);
    await site.guestIo('n1', 'live', 'aio_write -q -P 8 40M 1M', 'flush');
    await site.sh('n1', 'virsh destroy live; systemctl restart minime-agent');
    // A new sender has had time for several passes, and knows of the cut only from the VM's record.
    const restartedAt = Date.now();
    await until(
      'n1 still reports the cut',
      async () => Date.now() - restartedAt > 30_000 && (await isReported()),
    );
    await site.sh('n2', 'vmcl replica start live --yes');
    expect(await holds('n2', '/live/live.qcow2', '7 16M 8M')).toBe(true);
    await site.sh('n2', 'virsh destroy live');
  });

  test('a VM whose disk was deleted is not moved, and starts from its replica', async () => {
    await addReplicated('gone', { folder: '/gone' });
    await site.guestIo('n1', 'gone', 'aio_write -q -P 6 16M 1M', 'flush');
    await site.untilReplicated('n1', 'gone');
    await site.sh('n1', 'rm /gone/gone.qcow2');
    await expect(site.move('gone', 'n1', 'n2')).rejects.toThrow('cannot find its disk');
    expect(await site.sh('n1', 'ls /gone')).toBe('');
    await until('n1 reports the fault', async () => (await site.sent('n1', 'gone'))?.diskFault !== undefined);
    await site.sh('n2', 'vmcl replica start gone --yes');
    expect(await holds('n2', '/gone/gone.qcow2', '6 16M 1M')).toBe(true);
    await site.sh('n2', 'virsh destroy gone');
  });

  const variables = guestNvramPath('uefi');
  const hasVariables = (host) => works(host, `grep -q 'only this VM' ${variables}`);

  test('UEFI variables survive a move, and the move back', async () => {
    // The firmware leaves the end of its store alone, and a store that libvirt made anew would lack this mark.
    const mark = `virsh start uefi --paused; virsh destroy uefi
      printf 'only this VM' | dd of=${variables} bs=1 seek=$(($(stat -c %s ${variables}) - 64)) conv=notrunc`;
    await addReplicated('uefi', { folder: '/uefi', nvram: true, before: mark });
    await site.move('uefi', 'n1', 'n2');
    expect(await hasVariables('n2')).toBe(true);
    await site.move('uefi', 'n2', 'n1');
    expect(await hasVariables('n1')).toBe(true);
    await site.sh('n2', `rm -f ${variables}`);
  });

  test('nothing is written while a disk is not mounted, and a failover has what was written meanwhile', async () => {
    const mount = 'mount --mkdir --bind /srv/data-disk /vms';
    await site.sh('n2', `mount --mkdir -t tmpfs data-disk /srv/data-disk; ${mount}`);
    await addReplicated('ledger', { folder: '/vms' });
    await site.sh('n2', 'umount --lazy /vms');
    await site.guestIo('n1', 'ledger', 'aio_write -q -P 7 16M 8M', 'flush');
    await until('n1 names the missing disk', async () =>
      JSON.stringify((await site.sent('n1', 'ledger')) ?? '').includes('Nothing is mounted at /vms on n2'),
    );
    expect(await site.sh('n2', 'ls -A /vms')).toBe('');
    await site.sh('n2', mount);
    await site.untilReplicated('n1', 'ledger');

    const since = Date.now();
    await site.lab.kill('n1');
    expect((await site.failover('n1', 'ledger', since)).host).toBe('n2');
    expect(await holds('n2', '/vms/ledger.qcow2', '7 16M 8M')).toBe(true);
  });

  test('UEFI variables survive that failover', async () => {
    expect([await runs('n2', 'uefi'), await hasVariables('n2')]).toEqual([true, true]);
    await site.sh('n2', 'virsh destroy uefi');
  });

  test('after a second failure, the old disks of the returned host start', async () => {
    // At this rate the new replica takes a minute and a half.
    await site.sh(
      'n2',
      `vmcl replica limit 1; head -c 96M /dev/urandom >/vms/data; chmod a+r /vms/data
      for try in $(seq 30); do virsh blockresize ledger vda 256M && break; sleep 1; done`,
    );
    await site.guestIo('n2', 'ledger', 'write -q -s /vms/data 16M 96M');
    await site.lab.boot('n1');
    await until('n1 has put its old disk aside', () => works('n1', 'ls /vms/ledger.qcow2.before-failover-*'));
    await until(
      'n1 has rejoined',
      async () => (await site.console.view('n1')).sections.failover?.rejoined === true,
    );
    await site.lab.kill('n2');
    await until('n1 says that ledger is down', async () =>
      (await site.console.view('n1')).sections.failover.problems.some(({ id }) => id === 'vms-stay-down'),
    );
    const states = await statesOf('n1', 'ledger');
    expect(states).toMatchObject([{ kind: 'old-disks', place: 'n1' }]);
    await site.sh('n1', `vmcl replica start ledger --old-disks ${states[0].id} --yes`);
    expect(await runs('n1', 'ledger')).toBe(true);
    expect(await holds('n1', '/vms/ledger.qcow2', '7 16M 8M')).toBe(true);
  });
});
