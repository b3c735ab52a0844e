import { join } from 'node:path';
import { NewerError } from '../../../contract/stored/stored.ts';
import { vmUuidSchema } from '../../../contract/vm/vm.ts';
import type { AtomicSteps } from '../../../files/replaceFile.ts';
import { diskSteps, writeAtomically } from '../../util/atomicFile.ts';
import { rename, rm } from '../../util/files.ts';
import { isMissing, namesIn } from '../../util/filesIfThere.ts';
import { readBounded, tooBig } from '../../util/readBounded.ts';
import { type Definition, decodeDefinition, encodeDefinition, type Verdict } from './format.ts';
import { makeFolder, removedIn, thinRemoved, withRoom } from './room.ts';
import type { DiskKey, WritableDisk } from './signedFile.ts';

const ending = '.json';
/**
 * Number of removed definitions to keep as a precaution. More than most hosts have VMs: if its system is installed
 * anew, all of them may be removed at once. They make room when the disk is full.
 */
const keepRemoved = 200;

export interface StoreOptions extends DiskKey {
  steps?: AtomicSteps;
}

export type Stored = { uuid: string } & Verdict;

/** The definitions on one quorum disk. Returns only definitions that provably belong there. */
export class DefinitionStore<Disk extends StoreOptions = StoreOptions> {
  readonly #options: Disk & StoreOptions;
  readonly #definitions: string;
  readonly #temporary: string;
  readonly #removed: string;

  constructor(options: Disk) {
    this.#options = options;
    this.#definitions = join(options.folder, 'definitions');
    this.#temporary = join(options.folder, 'tmp');
    this.#removed = removedIn(options.folder);
  }

  /**
   * Creates the folders, and deletes half-written files that a crash left. The caller must hold the sync
   * lock.
   */
  async prepare(this: DefinitionStore<WritableDisk>): Promise<void> {
    for (const folder of [this.#definitions, this.#temporary]) await makeFolder(folder);
    for (const name of await namesIn(this.#temporary)) await rm(join(this.#temporary, name), { force: true });
  }

  /** A file that cannot be read does not hide the others. Rejects if none can be read. */
  async list(): Promise<Stored[]> {
    const names = await namesIn(this.#definitions);
    const uuids = names
      .filter((name) => name.endsWith(ending))
      .map((name) => name.slice(0, -ending.length))
      .filter((uuid) => vmUuidSchema.safeParse(uuid).success);
    const stored: Stored[] = [];
    const errors: unknown[] = [];
    for (const uuid of uuids.sort()) {
      try {
        stored.push({ uuid, ...(await this.read(uuid)) });
      } catch (error) {
        errors.push(error);
        const cause = `The disk does not give it back: ${error instanceof Error ? error.message : String(error)}`;
        stored.push({ uuid, state: 'unreadable', cause });
      }
    }
    if (errors.length > 0 && errors.length === uuids.length) throw errors[0];
    return stored;
  }

  /** Undefined if the disk has no definition of this VM. */
  async readIfThere(uuid: string): Promise<Verdict | undefined> {
    try {
      return await this.read(uuid);
    } catch (error) {
      if (isMissing(error)) return undefined;
      throw error;
    }
  }

  /** Rejects if the disk does not return the file. */
  async read(uuid: string): Promise<Verdict> {
    const bytes = await readBounded(this.#pathOf(uuid));
    if (bytes === undefined) return { state: 'unreadable', cause: tooBig };
    const verdict = decodeDefinition(bytes, this.#options.key);
    if (verdict.state !== 'good') return verdict;
    const { definition } = verdict;
    const { clusterId, home } = this.#options;
    if (definition.uuid === uuid && definition.host === home && definition.clusterId === clusterId)
      return verdict;
    return {
      state: 'tampered',
      cause: `It is the definition of ${definition.name} of ${definition.host}, put here.`,
    };
  }

  /** Atomic: if it rejects, the old definition remains. Rejects with `NewerError` if that is newer. */
  async write(this: DefinitionStore<WritableDisk>, definition: Definition): Promise<void> {
    const { folder, key, steps = diskSteps } = this.#options;
    const temporary = join(this.#temporary, definition.uuid);
    const bytes = encodeDefinition(definition, key, await this.#replaceable(definition.uuid));
    await withRoom(folder, () => writeAtomically(this.#pathOf(definition.uuid), bytes, { temporary, steps }));
  }

  /** Moves the definition aside instead of deleting it, and deletes the oldest of those moved aside. */
  async remove(this: DefinitionStore<WritableDisk>, uuid: string): Promise<void> {
    await this.#replaceable(uuid);
    await makeFolder(this.#removed);
    await rename(this.#pathOf(uuid), join(this.#removed, `${uuid}${ending}`));
    await diskSteps.flushFolder(this.#definitions);
    await thinRemoved(this.#options.folder, keepRemoved);
  }

  /** The present file, if it is valid. Rejects with `NewerError` if it is newer. */
  async #replaceable(uuid: string): Promise<Buffer | undefined> {
    const found = await this.read(uuid).catch(() => undefined);
    if (found === undefined || found.state === 'good') return found?.file;
    if (found.isNewer)
      throw new NewerError(`The definition ${uuid} on the quorum disk of ${this.#options.home}`, found.cause);
    return undefined;
  }

  #pathOf(uuid: string): string {
    return join(this.#definitions, `${vmUuidSchema.parse(uuid)}${ending}`);
  }
}
