import { randomBytes } from 'node:crypto';
import { pointNameSchema } from '../contract/backups/pointPlace.ts';
import { timeOf } from '../contract/backups/retention.ts';
import { vmUuidSchema } from '../contract/vm/vm.ts';

// The names of the objects in a vault. `id` is `VM-UUID/POINT_PERIOD_RANDOM`.

export const sealsFolder = 'seals/';
export const dataFolder = 'data/';
export const draftsFolder = 'drafts/';
export const probesFolder = 'probes/';

export const newId = (uuid: string, point: string, period: number): string =>
  `${uuid}/${point}_${period}_${randomBytes(8).toString('hex')}`;
export const sealKey = (id: string): string => `${sealsFolder}${id}.age`;
export const partKey = (id: string, name: string): string => `${dataFolder}${id}/${name}`;
/** Tells all hosts not to build on this point. */
export const damageKey = (id: string): string => partKey(id, 'damaged');
/** No name is used twice, even by a copy that continues after a crash. */
export const numberedName = (number: number): string =>
  `${String(number).padStart(6, '0')}.${randomBytes(4).toString('hex')}.age`;

/** Undefined unless it belongs to a point. */
export function parseKey(
  key: string,
): { id: string; uuid: string; point: string; period: number } | undefined {
  const [, id = '', uuid = '', point = '', period] =
    /^\w+\/(([^/]+)\/([^/_]+)_([1-9]\d{0,12})_[0-9a-f]{16})(?:\/[a-z0-9.]+|\.age)$/.exec(key) ?? [];
  const isValid =
    vmUuidSchema.safeParse(uuid).success && pointNameSchema.safeParse(point).success && timeOf(point) >= 0;
  return isValid ? { id, uuid, point, period: Number(period) } : undefined;
}
