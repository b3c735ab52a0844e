import { switches } from '../host.ts';
import { bracketed } from '../storage/datastores.ts';
import { fileFault } from '../storage/descriptor.ts';
import { withDisk } from '../storage/disk.ts';
import { Tracking } from '../storage/tracking.ts';
import { type Data, data, invalidArgument, list, long } from '../values.ts';
import type { Vm } from '../vms/vm.ts';
import { objectNotFound } from './objects.ts';
import { snapshotRef } from './vmObjects.ts';
import type { Element } from './xml.ts';

export function queryChangedDiskAreas(vm: Vm, call: Element): Data {
  vm.requireUsable();
  const wanted = call.maybe('snapshot')?.ref;
  const snapshot = vm.snapshots.find(({ uid }) => snapshotRef(vm, uid).id === wanted?.id);
  if (wanted !== undefined && snapshot === undefined) throw objectNotFound(wanted);
  if (wanted === undefined && vm.isOn) throw invalidArgument('snapshot');
  const link = (snapshot?.config ?? vm.config)?.disks.find(({ key }) => key === call.one('deviceKey').number)
    ?.chain[0];
  if (link === undefined) throw invalidArgument('deviceKey');
  const from = call.one('startOffset').number;
  const changeId = call.one('changeId').text;
  if (from < 0 || from >= link.size) throw invalidArgument('startOffset');
  const tracking = Tracking.load(link.tracking);
  const knowsAllocation =
    changeId === '*' && tracking !== undefined && !(switches.version === '6.7' && snapshot?.uid === 1);
  const all = knowsAllocation
    ? withDisk(link.path, (disk) => disk.allocated())
    : tracking?.changedSince(changeId, link.size);
  if (all === undefined) throw fileFault(link.path, `Error caused by file ${bracketed(link.path)}`);
  const rest = all.filter(({ start, length }) => start + length > from);
  const end = rest[switches.areasPerPage]?.start ?? link.size;
  const areas = rest.slice(0, switches.areasPerPage).map(({ start, length }) => {
    const first = Math.max(start, from);
    return data('DiskChangeExtent', { start: long(first), length: long(start + length - first) });
  });
  return data('DiskChangeInfo', {
    startOffset: long(from),
    length: long(end - from),
    changedArea: list('DiskChangeExtent', areas),
  });
}
