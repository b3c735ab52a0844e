import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { StoredFormat } from '../../../src/contract/stored/formats.ts';
import { lost } from '../lost.ts';
import { allMoments } from './moments.ts';
import { allFormats, formatOf } from './paths.ts';
import { consoleReaders } from './readers/console.ts';
import { documentReaders } from './readers/documents.ts';
import { hostReaders } from './readers/host.ts';
import { quorumDiskReaders } from './readers/quorumDisk.ts';
import { repositoryReaders } from './readers/repository.ts';
import { vaultReaders } from './readers/vault.ts';
import { hostAt, type NoReader, type Reader, type Sample, sampleOf } from './sample.ts';
import { shapeOf } from './shape.ts';

const readers: Record<StoredFormat, Reader | NoReader> = {
  ...consoleReaders,
  ...hostReaders,
  ...quorumDiskReaders,
  ...documentReaders,
  ...repositoryReaders,
  ...vaultReaders,
};

/** These fields hold work in progress. They lie too deep for the rule about empty lists, or are absent at rest. */
const neededFields: Partial<Record<StoredFormat, string[]>> = {
  copyEntry: ['.entry.order.', '.entry.rivals[]', '.entry.former[]'],
  outbox: ['.email.letters[]', '.email.trouble.'],
};

/** No sample has anything in these lists yet. Every other list at the top of a format must have content. */
const emptyLists: Partial<Record<StoredFormat, string[]>> = {
  backupMemory: ['told'],
  selfTest: ['failed'],
  vmwareJournal: ['obeyed', 'ended'],
  question: ['running', 'announced', 'defined', 'onPoints', 'shutDown', 'copyEpochs'],
};

/** These files are empty by design: their names say everything. */
const marks: StoredFormat[] = ['armedMark', 'workstationMark'];

const folder = realpathSync(mkdtempSync(join(tmpdir(), 'minime-formats-')));
const samples = new Map<StoredFormat | undefined, Sample[]>();
beforeAll(() => {
  const seen = new Set<string>();
  for (const [index, moment] of allMoments().entries()) {
    const own = join(folder, String(index));
    const host = hostAt(moment, own);
    for (const [path, content] of Object.entries(moment.files)) {
      if (seen.has(path + content)) continue;
      seen.add(path + content);
      const format = formatOf(path);
      samples.set(format, [...(samples.get(format) ?? []), sampleOf(moment, host, own, path)]);
    }
  }
});
afterAll(() => rmSync(folder, { recursive: true }));

const nameOf = ({ moment, names }: Sample): string => `${names.join('/')} of ${moment.name}`;
const holdsValue = (value: unknown): boolean =>
  value !== '' && value !== undefined && shapeOf(value).length > 0;

test('the list of stored formats has every file that a release has stored', () => {
  expect(samples.get(undefined)?.map(nameOf)).toBeUndefined();
});

test.each(allFormats)(
  '%s has a sample that is not empty, and all its samples are read whole',
  async (format) => {
    const reader = readers[format];
    expect(reader, 'Add a reader in test/released/formats/readers').toBeDefined();
    const values: unknown[] = [];
    for (const sample of samples.get(format) ?? []) {
      if (typeof reader !== 'function') {
        values.push(marks.includes(format) ? sample.stem : sample.text);
        continue;
      }
      const [read, stored] = await reader(sample).catch((cause: unknown) => {
        throw new Error(`${nameOf(sample)} cannot be read.`, { cause });
      });
      expect(lost(read, stored), `Values of ${nameOf(sample)} are lost`).toEqual([]);
      values.push(stored);
    }

    const remedy = 'Record one: see test/released/README.md';
    expect(values.some(holdsValue), `No sample has content. ${remedy}`).toBe(true);
    const fields = values.flatMap((value) => (typeof value === 'object' ? Object.entries(value ?? {}) : []));
    const filled = new Set(fields.filter(([, value]) => holdsValue(value)).map(([name]) => name));
    const empty = fields
      .filter(([name, value]) => value instanceof Object && !filled.has(name))
      .map(([name]) => name);
    expect([...new Set(empty)], `These lists are empty in all samples. ${remedy}`).toEqual(
      emptyLists[format] ?? [],
    );
    const shape = values.flatMap((value) => shapeOf(value));
    const lacking = neededFields[format]?.filter((field) => !shape.some((each) => each.startsWith(field)));
    expect(lacking ?? [], `No sample has these fields. ${remedy}`).toEqual([]);
  },
);
