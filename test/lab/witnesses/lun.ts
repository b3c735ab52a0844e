import { expect } from 'vitest';
import { imagePath } from '../disks.ts';
import type { Site } from '../failover/site.ts';
import { readRecords } from '../guests.ts';
import { guestXml } from '../guestXml.ts';
import { sharedMountPoint } from '../names.ts';
import { hostsRunning } from '../runningGuests.ts';

/** A VM on a raw shared disk. Each host has a loop device of its own for it, so no lock keeps a second QEMU out. */
export async function startLun(site: Site, host: string): Promise<void> {
  const { lab } = site;
  const { spare } = lab.devices;
  const xml = guestXml({ name: 'lun' })
    .replace('<disk type="file"', '<disk type="block"')
    .replace('type="qcow2" cache="writethrough"', 'type="raw" cache="none"')
    .replace(/<source file="[^"]*"/, `<source dev="${spare}"`);
  const start = `dd if=${sharedMountPoint}/boot/guest.bin of=${spare} conv=fsync status=none
    cat >/run/lun.xml; virsh -q define /run/lun.xml; virsh -q start lun`;
  await lab.exec(host, ['sh', '-ec', start], { stdin: xml });
  await untilSaved(site, host, 'lun');
}

export async function untilSaved(site: Site, home: string, ...vms: string[]): Promise<void> {
  await site.poll(`${vms.join(', ')} should run by the quorum disk of ${home}`, async () => {
    const { stdout } = await site.lab.run(home, ['cat', `/var/lib/minime/quorum/${home}/running.json`]);
    return vms.every((vm) => stdout.includes(`"${vm}"`));
  });
}

export const lunHosts = (site: Site): Promise<string[]> => hostsRunning(site.lab, 'lun');

/** Checks that it still writes, and that no two processes have ever written to its disk. Resolves with its number of boots. */
export async function lunBoots(site: Site): Promise<number> {
  const read = () => readRecords(imagePath(site.lab.name, 'spare'));
  const before = (await read()).length;
  await site.poll('lun writes to its disk', async () => (await read()).length > before);
  const records = await read();
  expect(records.map(({ tick }) => tick)).toEqual(records.map((_, index) => index + 1));
  const boots = records.map(({ boot }) => boot).filter((boot, index, all) => boot !== all[index - 1]);
  expect(new Set(boots).size, 'two processes have written in turn').toBe(boots.length);
  return boots.length;
}
