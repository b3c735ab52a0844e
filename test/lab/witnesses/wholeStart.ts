import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { missingInTable } from '../../../src/host/adapters/linux/libvirt/needs/testing/schema.ts';
import type { Site } from '../failover/site.ts';
import { rootDirectory } from '../names.ts';
import { hostsRunning } from '../runningGuests.ts';
import { untilSaved } from './lun.ts';

const input = (name: string): string =>
  readFileSync(join(import.meta.dirname, 'cases', `${name}.xml`), 'utf8');

/** What a start needs besides memory and disks. Leaves n3 off. */
export function wholeStartTests(site: () => Site): void {
  const start = (host: string, vm: string, xml: string, before = 'true'): Promise<string> => {
    const script = `qemu-img convert -f raw -O qcow2 /srv/vms/boot/guest.bin /srv/vms/case/${vm}.qcow2
      qemu-img resize -q /srv/vms/case/${vm}.qcow2 32M; ${before}; cat >/run/vm.xml; virsh -q define /run/vm.xml; virsh -q start ${vm}`;
    return site().lab.exec(host, ['sh', '-ec', script], { stdin: xml });
  };

  test("the table of what VMs need covers the schema of the hosts' libvirt", () => {
    const schemas = join(rootDirectory(site().lab.name, 'n1'), 'usr/share/libvirt/schemas');
    expect(missingInTable(schemas).missing).toEqual([]);
  });

  test('a trial finds a new volume of a shared pool, and names the folder that a log file lacks', async () => {
    const { lab, clusterId, hostNames } = site();
    const pool =
      'mkdir -p /srv/vms/case; virsh -q pool-define-as sharedpool dir --target /srv/vms/case; virsh -q pool-start sharedpool';
    for (const host of hostNames) await lab.exec(host, ['sh', '-ec', pool]);
    await start('n3', 'fresh', input('fresh'), 'virsh -q pool-refresh sharedpool');
    await start('n3', 'log', input('log'), 'mkdir -p /var/log/vm-consoles');
    await untilSaved(site(), 'n3', 'fresh', 'log');
    const { rehearsal } = await site().console.call('drill.rehearse', { clusterId, target: 'n3' });
    const told = (name: string): string => JSON.stringify(rehearsal.vms.find((vm) => vm.name === name));
    expect(told('log')).toContain('no folder for its log file /var/log/vm-consoles');
    expect(told('fresh')).not.toContain('is not there');
    await lab.stopVm('n3', 'log');
  });

  test('after a power cut, VMs wait for the locks of their host, and get an address and a port that the new host has', async () => {
    const { lab } = site();
    const vms = ['fresh', 'listen', 'port', 'later'];
    await start('n3', 'listen', input('listen').replace('192.0.2.13', lab.host('n3').address));
    await start('n3', 'port', input('port'));
    for (const host of ['n1', 'n2'])
      await start(host, `own-${host}`, input('port').replaceAll(/\bport(?=<|\.)/g, `own-${host}`));
    // No other host has tried it, or seen its volume.
    await start(
      'n3',
      'later',
      input('fresh').replaceAll('fresh', 'later'),
      'virsh -q pool-refresh sharedpool',
    );
    await untilSaved(site(), 'n3', ...vms);

    site().begin();
    await lab.cutPower(['n3'], { keepLocks: 45 });
    await site().until('the VMs wait for the storage', ({ hosts }) =>
      hosts.some(({ sections }) =>
        sections.history?.failovers.some(({ begun, details }) =>
          details?.vms.some(
            ({ why }) =>
              begun > site().since && why?.cause === "Waiting for the storage to release n3's lock.",
          ),
        ),
      ),
    );
    const record = await site().ended('failover', ['n3']);
    for (const name of vms) {
      const vm = record.vms.find((one) => one.name === name);
      expect(vm?.attempts.map(({ outcome }) => outcome)).toEqual(['running']);
      expect(await hostsRunning(lab, name)).toEqual([vm?.host]);
    }
    const host = record.vms.find(({ name }) => name === 'listen')?.host ?? '';
    expect(await lab.exec(host, ['virsh', 'domdisplay', 'listen'])).toContain(lab.host(host).address);
  });
}
