import { createHash } from 'node:crypto';
import { z } from 'zod';
import { hostDocuments, isDiskNote } from '../../../contract/cluster/documents.ts';
import type { ClusterEngine } from '../../ports/clusterEngine.ts';
import { nextText } from '../../util/storedFile.ts';
import { validJson } from '../../util/validJson.ts';
import type { HomeDefinition } from './homeDisk.ts';
import type { FoundRecord, RunRecord } from './runRecord.ts';

/**
 * What the cluster itself remembers about a quorum disk. Signatures prove who wrote a file, but not when:
 * anyone who can write to the shared storage can put an old file back, and so can a reverted snapshot. They
 * cannot change the CIB, where this note is kept.
 *
 * The note never runs ahead of the disk: it is written after the data that it describes. A crash in between
 * leaves a disk that is newer than its note, which is fine.
 */
export interface DiskNote {
  /** Unix milliseconds, always greater than in the previous note. The run record got the same stamp. */
  stamp: number;
  /** Marks of the definitions that were on the disk. Newer definitions are valid too. */
  definitions: readonly string[];
  /** Mark of the VMs in the run record. */
  running: string;
}

type Engine = Pick<ClusterEngine, 'documents' | 'createDocument' | 'removeDocument'>;

const markBytes = 4;
const schema = z.object({ definitions: z.base64(), running: z.string() });

const prefixOf = hostDocuments.diskNotes;

/** Undefined if there is none. Rejects with `unreachable` while the engine is down. */
export async function readDiskNote(engine: Engine, home: string): Promise<DiskNote | undefined> {
  const notes = (await notesOf(engine, home)).flatMap(([name, text]): DiskNote[] => {
    const stamp = Number(name.slice(prefixOf(home).length));
    const data = validJson(text, schema);
    if (data === undefined) return [];
    const bytes = Buffer.from(data.definitions, 'base64');
    const marks = Array.from({ length: bytes.length / markBytes }, (_, index) =>
      bytes.subarray(index * markBytes, (index + 1) * markBytes).toString('hex'),
    );
    return [{ stamp, definitions: marks, running: data.running }];
  });
  // If a host died while replacing its note, there are two.
  return notes.sort((a, b) => b.stamp - a.stamp)[0];
}

/** Replaces all existing notes of this disk. Rejects with `NewerError` if one is newer. */
export async function writeDiskNote(engine: Engine, home: string, note: DiskNote): Promise<void> {
  const name = `${prefixOf(home)}${note.stamp}`;
  const definitions = Buffer.from(note.definitions.join(''), 'hex').toString('base64');
  const [, before] = (await notesOf(engine, home)).sort(([a], [b]) => (a < b ? 1 : -1))[0] ?? [];
  const what = `The cluster's note about the quorum disk of ${home}`;
  await engine.createDocument(name, nextText(before, schema, { definitions, running: note.running }, what));
  for (const [other] of await notesOf(engine, home)) if (other !== name) await engine.removeDocument(other);
}

const notesOf = async (engine: Engine, home: string): Promise<[name: string, text: string][]> =>
  [...(await engine.documents(prefixOf(home)))].filter(([name]) => isDiskNote(home, name));

const markOf = (text: string): string =>
  createHash('sha256')
    .update(text)
    .digest('hex')
    .slice(0, 2 * markBytes);

/** Differs for each saved version of a definition, since `savedAt` differs. */
export const definitionMark = ({ uuid, savedAt }: { uuid: string; savedAt: number }): string =>
  markOf(`${uuid} ${savedAt}`);

export const runningMark = ({ vms }: Pick<RunRecord, 'vms'>): string =>
  markOf(
    vms
      .map(({ uuid }) => uuid)
      .sort()
      .join(' '),
  );

export const isOldRecord = (record: RunRecord, note: DiskNote | undefined): boolean =>
  note !== undefined && (record.stamp ?? 0) < note.stamp;

export const isOldDefinition = (
  definition: { uuid: string; savedAt: number },
  note: DiskNote | undefined,
): boolean =>
  note !== undefined &&
  definition.savedAt < note.stamp &&
  !note.definitions.includes(definitionMark(definition));

export function judgeRecord(found: FoundRecord, note: DiskNote | undefined): FoundRecord {
  if (found.state !== 'good' || !isOldRecord(found.value, note)) return found;
  return { state: 'old', value: found.value, cause: 'It is older than what the cluster knows of this disk.' };
}

export const judgeDefinitions = (
  definitions: readonly HomeDefinition[],
  note: DiskNote | undefined,
): HomeDefinition[] =>
  definitions.map((one) =>
    one.state === 'good' && isOldDefinition(one, note)
      ? {
          uuid: one.uuid,
          state: 'tampered',
          cause: `It is an old definition of ${one.name}, which was changed or removed since, put back.`,
        }
      : one,
  );
