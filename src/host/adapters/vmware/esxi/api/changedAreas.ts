import type { MinimeError } from '../../../../../contract/errors.ts';
import { limits } from '../../../../../contract/limits.ts';
import type { VmwareDisk } from '../../../../../contract/vmware/vmwareState.ts';
import { children } from '../../../../../util/xml.ts';
import type { Area } from '../../../../ports/vmware.ts';
import { append } from '../../wire/areas.ts';
import { failure } from '../../wire/failures.ts';
import type { Session } from './session.ts';
import { field, isFault, numberOf, refField } from './soap.ts';

const isAmount = (value: number): boolean => Number.isSafeInteger(value) && value >= 0;

export async function changedAreas(
  session: Pick<Session, 'service' | 'call'>,
  { vm, snapshot }: { vm: string; snapshot: string | undefined },
  disk: Pick<VmwareDisk, 'key' | 'slot' | 'size'>,
  changeId: string,
): Promise<Area[]> {
  const cannotTell = (said: string): MinimeError =>
    failure(
      'unsupported',
      `${session.service} cannot tell what has changed on the disk ${disk.slot}.`,
      'The whole disk is read instead. If this happens every time, reset changed block tracking for the VM.',
      said,
    );
  const areas: Area[] = [];
  let count = 0;
  for (let offset = 0; offset < disk.size;) {
    const answer = await session
      .call(
        'QueryChangedDiskAreas',
        { type: 'VirtualMachine', id: vm },
        ...(snapshot === undefined
          ? []
          : [refField('snapshot', { type: 'VirtualMachineSnapshot', id: snapshot })]),
        field('deviceKey', disk.key),
        field('startOffset', offset),
        field('changeId', changeId),
      )
      .catch((error: unknown) => {
        if (!isFault(error) || ['NotAuthenticated', 'ManagedObjectNotFound'].includes(error.type))
          throw error;
        throw cannotTell(error.info.cause ?? '');
      });
    const start = numberOf(answer, 'startOffset');
    const end = start + numberOf(answer, 'length');
    if (!isAmount(start) || !isAmount(end) || start > offset || end <= offset)
      throw cannotTell(`Its answers leave out the disk from byte ${offset}.`);
    const changed = children(answer, 'changedArea');
    // An answer counts as many areas, so that tiny answers cannot go on for days.
    count += 100 + changed.length;
    if (count > limits.vmwareAreas.value) throw cannotTell('It names too many areas.');
    for (const one of changed) {
      const area = { start: numberOf(one, 'start'), length: numberOf(one, 'length') };
      if (!isAmount(area.start) || !isAmount(area.length) || area.length === 0 || area.start >= disk.size)
        throw cannotTell('It names an area that is not on the disk.');
      areas.push({ start: area.start, length: Math.min(area.length, disk.size - area.start) });
    }
    offset = end;
  }
  const joined: Area[] = [];
  for (const area of areas.sort((a, b) => a.start - b.start)) append(joined, area);
  return joined;
}
