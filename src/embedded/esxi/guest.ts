import { isProbeDisk, probeRecord } from '../../host/cluster/vmware-access/probe/guest.ts';
import { everyMs, noteBytes, noteIn, places, writesOf } from '../world/guestDisks.ts';
import type { Link } from './link.ts';
import type { Esxi, Run } from './model.ts';

const sectorBytes = 512;

/** The guest begins to run. Of all boot sectors, only that of the probe does anything. */
export function bootGuest(esxi: Esxi, run: Run): void {
  const [link] = run.links;
  if (link === undefined) return;
  const sector = link.hasDeferred ? undefined : link.read(0, sectorBytes);
  if (sector !== undefined && isProbeDisk(sector)) run.probeCount = 0;
  else if (sector?.readUInt16BE(sectorBytes - 2) === 0x55aa) return;
  run.wroteUntil = esxi.clock.now();
}

/** Puts on the disk what the guest has written since the last call, so that no timer is needed. */
export function catchUp({ clock }: Esxi, run: Run | undefined): void {
  const link = run?.links[0];
  if (run?.wroteUntil === undefined || link === undefined || run.writers.length === 0) return;
  const counts = Math.floor((clock.now() - run.wroteUntil) / everyMs);
  if (counts === 0) return;
  run.wroteUntil += counts * everyMs;
  const { name, host } = run.vm;
  const at = run.wroteUntil;
  const step = link.disk.lies ? 0 : link.disk.step;
  if (run.probeCount !== undefined) {
    const { offset, bytes } = probeRecord(++run.probeCount);
    link.write(offset, bytes, step);
    return;
  }
  link.defer(() => {
    const before = countOn(link);
    // Earlier pieces would be overwritten.
    for (let count = Math.max(1, counts - places + 1); count <= counts; count++)
      for (const { offset, data } of writesOf(name, { count: before + count, host: host.name, at }))
        link.write(offset, data, step);
  });
}

function countOn(link: Link): number {
  const bytes = link.read(0, noteBytes);
  return bytes.toString('latin1').startsWith('{"count":') ? (noteIn(bytes)?.count ?? 0) : 0;
}

/** Must be called whenever a VM may have begun or ceased to write. */
export function noteWriting(esxi: Esxi, run: Run): void {
  const { clock, record } = esxi;
  const writes =
    run.phase === 'running' && run.question === undefined && run.mounts.every((mount) => mount.accessible);
  if (writes === run.writers.length > 0) return;
  const at = clock.elapsed();
  catchUp(esxi, run);
  for (const writer of run.writers.splice(0)) writer.until = at;
  if (!writes) return;
  if (run.wroteUntil !== undefined) run.wroteUntil = clock.now();
  const host = run.vm.host.name;
  for (const link of run.links) {
    const disk = link.chain.at(-1)?.path ?? link.path;
    const other = record.writers.find((writer) => writer.until === undefined && writer.disk === disk);
    if (other !== undefined) record.twoWriters.push({ disk, hosts: [other.host, host], at });
    const writer = { disk, vm: run.vm.name, host, from: at, until: undefined };
    run.writers.push(writer);
    record.writers.push(writer);
  }
}
