import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { must } from '../command.ts';
import { guestDiskPath, guestXml } from '../guestXml.ts';
import { type HostName, hostNames } from './hardware.ts';
import type { Machines } from './machines.ts';
import { during, until } from './progress.ts';

export const vm = { name: 'web', uuid: '6d696e69-6d65-4000-8000-0000000000aa' };
const diskOnServer = `/export/vms/${vm.name}.qcow2`;
/** The bracket keeps pgrep from finding the shell that runs it. */
const findQemu = `pgrep --full '[g]uest=${vm.name},'`;

/** Defines the lab's boot-sector guest, and starts it. A shared disk is on the NFS server. */
export async function startGuest(
  machines: Machines,
  host: HostName,
  disk: 'shared' | 'local' = 'shared',
  moreDevices = '',
): Promise<void> {
  const file = (extension: string): string => join(machines.room.folder, `guest.${extension}`);
  // A test boot ends as soon as a guest asks for a login, so this one does in every record.
  const source = await readFile(join(import.meta.dirname, '../image/guest.asm'), 'utf8');
  assert.ok(source.includes("' boot='"), 'guest.asm writes its records differently now');
  await writeFile(file('asm'), source.replace("' boot='", "' login: '"));
  await must(['nasm', '-f', 'bin', '-o', file('raw'), file('asm')]);
  await must(['qemu-img', 'convert', '-f', 'raw', '-O', 'qcow2', file('raw'), file('qcow2')]);
  // Records of two hours.
  await must(['qemu-img', 'resize', '-q', file('qcow2'), '4M']);
  const options = { name: vm.name, memoryMiB: 32, disk };
  const [keeper, path] =
    disk === 'shared' ? [machines.nas, diskOnServer] : [machines[host], guestDiskPath(options)];
  await keeper.shell(`base64 --decode >${path}`, await readFile(file('qcow2'), 'base64'));

  const xml = guestXml(options)
    .replace('</name>', `</name><uuid>${vm.uuid}</uuid>`)
    .replace('</devices>', `${moreDevices}</devices>`);
  const start = `cat >/run/guest.xml && virsh define /run/guest.xml && virsh start ${vm.name}`;
  await during(`libvirt on ${host} has started the VM`, () => machines[host].shell(start, xml));
}

/** The host of each process of the VM. */
export async function hostsRunning(machines: Machines): Promise<HostName[]> {
  const look = async (host: HostName): Promise<HostName[]> => {
    if (!machines[host].isOn) return [];
    const processes = await machines[host].shell(`${findQemu} || [ $? = 1 ]`);
    return processes === '' ? [] : processes.split('\n').map(() => host);
  };
  return (await Promise.all(hostNames.map(look))).flat();
}

/** Checks that the VM's QEMU has no privileges, and that its own AppArmor profile is enforced. */
export async function expectConfined(machines: Machines, host: HostName): Promise<void> {
  const look = `pid=$(${findQemu}) && ps -o user:32= -p $pid && cat /proc/$pid/attr/apparmor/current`;
  assert.equal(await machines[host].shell(look), `libvirt-qemu\nlibvirt-${vm.uuid} (enforce)`);
}

/**
 * Waits until the VM has written in this many boots, and still writes. Checks that no two instances have ever
 * written to its disk: ticks have no duplicates or gaps, and boots do not overlap.
 */
export async function expectBoots(machines: Machines, count: number, keeper?: HostName): Promise<void> {
  const before = (await recordsOf(machines, keeper)).length;
  const records = await until(`the VM writes in its boot number ${count}`, async () => {
    const now = await recordsOf(machines, keeper);
    return now.length > before && new Set(now.map(({ boot }) => boot)).size >= count && now;
  });
  assert.deepEqual(
    records.map(({ tick }) => tick),
    records.map((_, index) => index + 1),
  );
  const boots = records.map(({ boot }) => boot).filter((boot, index, all) => boot !== all[index - 1]);
  assert.equal(boots.length, count, `The boots that wrote, in order: ${boots.join(', ')}`);
}

/** What has reached the server, or the local disk of `keeper`, oldest first. */
export async function recordsOf(
  machines: Machines,
  keeper?: HostName,
): Promise<{ tick: number; boot: string }[]> {
  const path = keeper === undefined ? diskOnServer : guestDiskPath({ name: vm.name, disk: 'local' });
  // -U: the guest holds the lock. The first two sectors have the program and a copy of the newest record.
  const read = `qemu-img convert -U -f qcow2 -O raw ${path} /run/raw && tail -c +1025 /run/raw | tr -d '\\0'`;
  const found = (await machines[keeper ?? 'nas'].shell(read)).matchAll(/^tick=(\d+) login: (\S+)$/gm);
  return [...found].map(([, tick, boot = '']) => ({ tick: Number(tick), boot }));
}
