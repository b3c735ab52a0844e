import { createHash, randomBytes } from 'node:crypto';
import { pointNameSchema } from '../contract/backups/pointPlace.ts';
import { timeOf } from '../contract/backups/retention.ts';
import { vmUuidSchema } from '../contract/vm/vm.ts';

// The names of the objects in a vault. `id` is `VM-UUID/POINT_PERIOD_RANDOM`.

export const sealsFolder = 'seals/';
export const dataFolder = 'data/';
export const draftsFolder = 'drafts/';
export const probesFolder = 'probes/';
export const secondReadmeKey = 'README-2.txt';

/** The random part of an ID of format 2 begins like this, so a watcher knows that the point must have a list of its needs. */
const ofFormat2 = '00000002';

export const newId = (uuid: string, point: string, period: number, format: 1 | 2 = 1): string =>
  `${uuid}/${point}_${period}_${((format === 2 ? ofFormat2 : 'f') + randomBytes(8).toString('hex')).slice(0, 16)}`;
/** The random part of an ID. */
export const shortId = (id: string): string => id.slice(-16);
export const isOfFormat2 = (id: string): boolean => shortId(id).startsWith(ofFormat2);
export const sealKey = (id: string): string => `${sealsFolder}${id}.age`;
export const partKey = (id: string, name: string): string => `${dataFolder}${id}/${name}`;
/** With this object, releases of format 1 tell all hosts not to build on a point. */
export const damageKey = (id: string): string => partKey(id, 'damaged');
/** Below `data`, since a machine over SSH with an earlier release takes no other folder. */
export const marksFolder = (uuid: string): string => `${dataFolder}damaged/${uuid}/`;
/** Tells all hosts that the object with this key is damaged or gone. */
export const markKey = (uuid: string, key: string): string =>
  marksFolder(uuid) + createHash('sha256').update(key).digest('hex').slice(0, 32);
/** No name is used twice, even by a copy that continues after a crash. */
export const numberedName = (number: number): string =>
  `${String(number).padStart(6, '0')}.${randomBytes(4).toString('hex')}.age`;
/** The number in such a name, or at the end of such a key. Undefined for any other. */
export function numberIn(name: string): number | undefined {
  const [, number] = /\.(\d{6,8})\.[0-9a-f]{8}\.age$/.exec(name) ?? [];
  return number === undefined ? undefined : Number(number);
}

/** A listing names one ID thousands of times in a row, and its check takes longer than the rest of the work. */
let lastParsed: ParsedKey | undefined;

export interface ParsedKey {
  id: string;
  uuid: string;
  point: string;
  period: number;
}

/** Undefined unless it belongs to a point. */
export function parseKey(key: string): ParsedKey | undefined {
  const [, id = '', uuid = '', point = '', period] =
    /^\w+\/(([^/]+)\/([^/_]+)_([1-9]\d{0,12})_[0-9a-f]{16})(?:\/[a-z0-9.]+|\.age)$/.exec(key) ?? [];
  if (id === lastParsed?.id) return lastParsed;
  const isValid =
    vmUuidSchema.safeParse(uuid).success && pointNameSchema.safeParse(point).success && timeOf(point) >= 0;
  if (!isValid) return undefined;
  lastParsed = { id, uuid, point, period: Number(period) };
  return lastParsed;
}
