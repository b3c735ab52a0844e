import { mkdtemp, readdir, readFile, rm, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { AtomicSteps } from '../../files/replaceFile.ts';
import { removeUnfinished, writeAtomically, writeUntilReboot } from './atomicFile.ts';

class PowerCut extends Error {}

/** A disk that keeps flushed data. On a power cut it keeps or loses everything else at random. */
class FakeDisk implements AtomicSteps {
  readonly files = new Map<string, Buffer>();
  /** Renames that are only in memory. `files` is what a reboot finds. */
  readonly #pending: (() => void)[] = [];
  #stepsLeft: number;
  readonly #keptBytes: number;
  readonly #keptRenames: boolean;

  constructor(stepsLeft: number, keptBytes: number, keptRenames: boolean) {
    this.#stepsLeft = stepsLeft;
    this.#keptBytes = keptBytes;
    this.#keptRenames = keptRenames;
  }

  async writeAndFlush(path: string, bytes: Buffer): Promise<void> {
    if (this.#stepsLeft-- <= 0) {
      this.files.set(path, bytes.subarray(0, this.#keptBytes));
      throw new PowerCut();
    }
    this.files.set(path, bytes);
  }

  async rename(from: string, to: string): Promise<void> {
    const move = (): void => {
      const bytes = this.files.get(from);
      if (bytes === undefined) throw new Error(`no ${from}`);
      this.files.set(to, bytes);
      this.files.delete(from);
    };
    this.#pending.push(move);
    if (this.#stepsLeft-- <= 0) this.#cut();
  }

  async flushFolder(): Promise<void> {
    if (this.#stepsLeft-- <= 0) this.#cut();
    for (const move of this.#pending.splice(0)) move();
  }

  async remove(): Promise<void> {
    // Nothing happens after a power cut.
    throw new PowerCut();
  }

  #cut(): never {
    if (this.#keptRenames) for (const move of this.#pending.splice(0)) move();
    throw new PowerCut();
  }
}

const oldBytes = Buffer.from('the old definition');
const newBytes = Buffer.from('the new definition, somewhat longer');

describe('writeAtomically', () => {
  it('leaves either the old or the new bytes complete, whenever the power fails', async () => {
    await fc.assert(
      fc.property(fc.nat(3), fc.nat(newBytes.length), fc.boolean(), async (steps, kept, renames) => {
        const disk = new FakeDisk(steps, kept, renames);
        disk.files.set('/d/a', oldBytes);
        const finished = await writeAtomically('/d/a', newBytes, { temporary: '/t/a', steps: disk }).then(
          () => true,
          (error: unknown) => {
            expect(error).toBeInstanceOf(PowerCut);
            return false;
          },
        );
        const found = disk.files.get('/d/a');
        expect(finished ? [newBytes] : [oldBytes, newBytes]).toContainEqual(found);
      }),
      { numRuns: 1000 },
    );
  });

  it('removes its incomplete file if the disk is full', async () => {
    const removed: string[] = [];
    const full: AtomicSteps = {
      writeAndFlush: () => Promise.reject(Object.assign(new Error('ENOSPC'), { code: 'ENOSPC' })),
      rename: () => Promise.reject(new Error('must not be reached')),
      flushFolder: () => Promise.reject(new Error('must not be reached')),
      remove: async (path) => void removed.push(path),
    };
    await expect(writeAtomically('/d/a', newBytes, { temporary: '/t/a', steps: full })).rejects.toThrow(
      'ENOSPC',
    );
    expect(removed).toEqual(['/t/a']);
  });
});

describe('files on a disk', () => {
  let folder = '';
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'minime-atomic-'));
  });
  afterEach(() => rm(folder, { recursive: true }));

  it('are never mixed up by several writers at once', async () => {
    const path = join(folder, 'a');
    const texts = Array.from({ length: 20 }, (_, writer) => `${writer} `.repeat(50_000 + writer));
    await writeAtomically(path, texts[0] ?? '');
    const seen: string[] = [];
    let writing = true;
    const reading = (async () => {
      while (writing) seen.push(await readFile(path, 'utf8'));
    })();
    await Promise.all(texts.map((text) => writeAtomically(path, text))).finally(() => {
      writing = false;
    });
    await reading;
    expect([...seen, await readFile(path, 'utf8')].every((text) => texts.includes(text))).toBe(true);
    expect(await readdir(folder)).toEqual(['a']);
  });

  it('below the folder that a boot empties create what is missing', async () => {
    for (const text of ['first', 'second']) await writeUntilReboot(join(folder, 'run', 'a'), text);
    expect(await readFile(join(folder, 'run', 'a'), 'utf8')).toBe('second');
    expect(await readdir(join(folder, 'run'))).toEqual(['a']);
  });

  it('that a writer left half-written are removed, unless it may still be at work', async () => {
    const [left, young] = ['.a.0123456789ab.new', '.c.0123456789ab.new'];
    for (const name of [left, young, 'a', 'old.new']) await writeFile(join(folder, name), 'half');
    for (const name of [left, 'a', 'old.new']) await utimes(join(folder, name), 1000, 1000);
    await removeUnfinished(folder, Date.now());
    expect((await readdir(folder)).sort()).toEqual([young, 'a', 'old.new']);
  });
});
