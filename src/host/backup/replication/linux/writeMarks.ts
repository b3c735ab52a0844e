import { stat } from 'node:fs/promises';
import { MinimeError } from '../../../../contract/errors.ts';
import { minuteMs } from '../../../../util/units.ts';
import { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import { type Host } from '../../../host.ts';
import { type VmRecord } from '../../../ports/hypervisor.ts';
import { localDisksOf } from '../../../replicas/localDisks.ts';
import { type Replication, type WriteMark } from '../ports.ts';

/**
 * A file counts as untouched only this long after its last write. A write sets the time of its file when it
 * begins, but is counted only when it ends.
 */
const settledMs = 30_000;

/**
 * Returns a function that reads the write marks of running VMs, which change when a VM is started or writes.
 * Asking libvirt costs 6 ms for each VM, so a VM whose files are untouched is asked about only once a minute.
 */
export function writeMarksOf({ clock, machine }: Host, virsh: Virsh): Replication['writeMarks'] {
  const known = new Map<string, { stamp: string | undefined; mark: WriteMark | undefined }>();
  // The known mark of a VM is used again while this stamp stays the same. Undefined means: ask libvirt.
  const stampOf = async ({ name, spec, state, definitionHash }: VmRecord): Promise<string | undefined> => {
    const now = clock.now();
    const times = await Promise.all(
      localDisksOf(spec, () => false).disks.map(({ path }) =>
        stat(path).then(
          ({ mtimeMs }) => mtimeMs,
          // A disk whose time cannot be read counts as just written, so libvirt is asked.
          () => now,
        ),
      ),
    );
    if (times.some((time) => now - time <= settledMs)) return undefined;
    // libvirt rewrites this file when a disk is attached only to the running VM. A VM that is off has no such
    // file; if it cannot be read, the stamp still changes each minute.
    const status = await stat(`/run/libvirt/qemu/${name}.xml`).catch(() => undefined);
    return [Math.floor(clock.elapsed() / minuteMs), state, definitionHash, times, status?.mtimeMs].join();
  };
  return async (vms) => {
    const all = await Promise.all(vms.map(async (vm) => ({ vm, stamp: await stampOf(vm) })));
    const due = all.filter(({ vm, stamp }) => stamp === undefined || known.get(vm.uuid)?.stamp !== stamp);
    if (due.length > 0) {
      const [list, stats] = await virsh.runTogether([
        'list --id --name',
        `domstats --block --nowait ${due.map(({ vm }) => vm.uuid).join(' ')}`,
      ]);
      if (list === undefined || stats === undefined)
        throw new MinimeError({ kind: 'tool-failed', message: 'virsh has not answered all commands.' });
      const marks = parseWriteMarks((await machine.identity()).bootId, list, stats);
      for (const { vm, stamp } of due) known.set(vm.uuid, { stamp, mark: marks.get(vm.name) });
    }
    return new Map(
      vms.flatMap(({ uuid, name }) => {
        const { mark } = known.get(uuid) ?? {};
        return mark === undefined ? [] : [[name, mark]];
      }),
    );
  };
}

/**
 * Parses the output of `virsh list --id --name` and `domstats --block` into marks, by VM name. A VM that is
 * busy reports no counters, and counts as changed.
 */
export function parseWriteMarks(bootId: string, list: string, stats: string): Map<string, WriteMark> {
  const blocks = new Map(
    stats.split(/^Domain: '/m).map((text) => [text.slice(0, text.indexOf("'\n")), text]),
  );
  const markOf = ([line]: RegExpMatchArray): [string, WriteMark] => {
    const id = line.slice(0, line.indexOf(' '));
    const name = line.slice(id.length + 1);
    const writes = (blocks.get(name)?.match(/^ +block\.\d+\.(path|capacity|wr\.reqs)=.*/gm) ?? []).join();
    return [
      name,
      { run: `${bootId} ${id}`, writes: writes.includes('.wr.reqs=') ? writes : String(Math.random()) },
    ];
  };
  return new Map([...list.matchAll(/^\d+ .+$/gm)].map(markOf));
}
