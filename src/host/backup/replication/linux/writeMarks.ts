import { stat } from 'node:fs/promises';
import { MinimeError } from '../../../../contract/errors.ts';
import { minuteMs } from '../../../../util/units.ts';
import { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import { type Host } from '../../../host.ts';
import { type VmRecord } from '../../../ports/hypervisor.ts';
import { localDisksOf, nothingIsShared } from '../../../replicas/localDisks.ts';
import { type Replication, type WriteMark } from '../ports.ts';

/*
 * Tells the sender whether a running VM has written anything since its last pass. A VM's write mark is made
 * of libvirt's write counters, and also changes when the VM is started.
 */

/**
 * A file counts as untouched only this long after its last write. A write sets the time of its file when it
 * begins, but is counted only when it ends.
 */
const settledMs = 30_000;

/**
 * Returns a function that reads the write marks of running VMs. Asking libvirt costs 6 ms for each VM, so the
 * marks are cached, and libvirt is asked only once a minute about a VM whose files are untouched.
 */
export function writeMarksOf({ clock, machine }: Host, virsh: Virsh): Replication['writeMarks'] {
  // The cache has an entry for each VM, by UUID. The mark is undefined if the VM was off.
  const cache = new Map<string, { validity: string | undefined; mark: WriteMark | undefined }>();
  // A cached mark is valid while this text stays the same. Undefined means that libvirt must be asked.
  const validityOf = async ({ name, spec, state, definitionHash }: VmRecord): Promise<string | undefined> => {
    const now = clock.now();
    const times = await Promise.all(
      localDisksOf(spec, nothingIsShared).disks.map(({ path }) =>
        stat(path).then(
          ({ mtimeMs }) => mtimeMs,
          // A disk whose time cannot be read counts as just written, so libvirt is asked.
          () => now,
        ),
      ),
    );
    if (times.some((time) => now - time <= settledMs)) return undefined;
    // libvirt rewrites this file when a disk is attached only to the running VM. A VM that is off has no such
    // file; if it cannot be read, the text still changes each minute.
    const status = await stat(`/run/libvirt/qemu/${name}.xml`).catch(() => undefined);
    return [Math.floor(clock.elapsed() / minuteMs), state, definitionHash, times, status?.mtimeMs].join();
  };
  return async (vms) => {
    const checked = await Promise.all(vms.map(async (vm) => ({ vm, validity: await validityOf(vm) })));
    const toAsk = checked.filter(
      ({ vm, validity }) => validity === undefined || cache.get(vm.uuid)?.validity !== validity,
    );
    if (toAsk.length > 0) {
      const [list, stats] = await virsh.runTogether([
        'list --id --name',
        `domstats --block --nowait ${toAsk.map(({ vm }) => vm.uuid).join(' ')}`,
      ]);
      if (list === undefined || stats === undefined)
        throw new MinimeError({ kind: 'tool-failed', message: 'virsh has not answered all commands.' });
      const marks = parseWriteMarks((await machine.identity()).bootId, list, stats);
      for (const { vm, validity } of toAsk) cache.set(vm.uuid, { validity, mark: marks.get(vm.name) });
    }
    return new Map(
      vms.flatMap(({ uuid, name }) => {
        const mark = cache.get(uuid)?.mark;
        return mark === undefined ? [] : [[name, mark]];
      }),
    );
  };
}

/**
 * Parses the output of `virsh list --id --name` and `domstats --block` into marks, by VM name. A VM that is
 * busy reports no counters. It gets a random mark, so that it counts as changed.
 */
export function parseWriteMarks(bootId: string, list: string, stats: string): Map<string, WriteMark> {
  // The statistics of each VM begin with the line `Domain: 'NAME'`.
  const statsByName = new Map(
    stats.split(/^Domain: '/m).map((text) => [text.slice(0, text.indexOf("'\n")), text]),
  );
  const marks = new Map<string, WriteMark>();
  // A running VM has a line `ID NAME` in the list. libvirt gives it a new ID at each start.
  for (const [line] of list.matchAll(/^\d+ .+$/gm)) {
    const id = line.slice(0, line.indexOf(' '));
    const name = line.slice(id.length + 1);
    // These lines have the path, the size and the number of writes of each disk.
    const diskLines = statsByName.get(name)?.match(/^ +block\.\d+\.(path|capacity|wr\.reqs)=.*/gm) ?? [];
    const hasCounters = diskLines.some((diskLine) => diskLine.includes('.wr.reqs='));
    marks.set(name, {
      run: `${bootId} ${id}`,
      writes: hasCounters ? diskLines.join() : String(Math.random()),
    });
  }
  return marks;
}
