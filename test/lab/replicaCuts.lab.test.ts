import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { buildProduct } from '../support/openLab.ts';
import { Recorder } from './backup/recorder.ts';
import { localDirectory } from './guestXml.ts';
import { recordsIn } from './replicas/recorded.ts';
import { ReplicaSite } from './replicas/replicaSite.ts';

/** As libvirt is about to start the guest: it would mend disks that are of two moments. */
const keepDisks = `#!/bin/sh
[ "$1 $2" = "recorder prepare" ] && grep -q recorder-vda.qcow2 && cp ${localDirectory}/recorder-vd?.qcow2 /var/tmp/
exit 0`;

describe('a guest with two local disks, on two hosts with a witness', { concurrent: false }, () => {
  let site;
  let host = 'n1';

  beforeAll(async () => {
    buildProduct();
    site = await ReplicaSite.open('cuts', 'witness');
    for (const each of site.hosts)
      await site.lab.exec(
        each,
        [
          'sh',
          '-ec',
          'cd /etc/libvirt; mkdir -p hooks; cat >hooks/qemu; chmod +x hooks/qemu; systemctl restart libvirtd',
        ],
        { stdin: keepDisks },
      );
    await Recorder.start(site.lab, host, 'recorder', '', localDirectory);
    // It has room for half an hour at its full rate.
    await site.sh(
      host,
      'virsh blkdeviotune recorder vdb --write-iops-sec 40 --live --config; vmcl replica add recorder',
    );
  });
  afterAll(() => site?.close());

  test.each(Array.from({ length: 20 }, (_, index) => index + 1))('survives power cut %i', async (number) => {
    const { lab } = site;
    await site.untilReplicated(host, 'recorder');
    // Every other one falls into a pass.
    if (number % 2 === 0)
      await site.sh(
        host,
        'until grep -q "<domainbackup" /run/libvirt/qemu/recorder.xml; do sleep 0.05; done',
      );
    await sleep(randomInt(number % 2 === 0 ? 1000 : 10_000));
    const [failed, since] = [host, Date.now()];
    await lab.kill(failed);
    const written = await recordsIn(lab, failed, `${localDirectory}/recorder-DISK.qcow2`);
    const started = await site.failover(failed, 'recorder', since);
    host = started.host;
    const lost = written - (await recordsIn(lab, host, '/var/tmp/recorder-DISK.qcow2'));
    expect(lost).toBeGreaterThanOrEqual(0);
    expect(lost / 40).toBeLessThanOrEqual(started.lostS);
    await lab.boot(failed);
    await site.untilHealthy();
    expect(await lab.guests.list(failed, 'running')).toEqual([]);
  });
});
