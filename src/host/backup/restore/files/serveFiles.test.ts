import { createInterface } from 'node:readline';
import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import { FILES_PREAMBLE, type PointFileCall, toLine } from '../../../../contract/backups/pointFiles.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import type { PointFiles } from './pointFiles.ts';
import { serveFiles } from './serveFiles.ts';

const where = {
  folder: '/srv/backup',
  vm: '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e',
  point: '2026-12-17T02-00-00Z',
};
const place = { volume: '/dev/vda', folders: [] };

it('answers each line with one line, whatever characters names contain, and closes the point at the end', async () => {
  const [input, output] = [new PassThrough(), new PassThrough()];
  const content = Buffer.alloc(1_500_000, 7);
  let isOpen = false;
  const files: PointFiles = {
    volumes: [],
    list: async () => ({ entries: [{ name: 'a\u2028b\n', kind: 'file', size: 1 }], left: 0 }),
    read: async ({ names }) => {
      if (names[0] === 'none') throw new MinimeError({ kind: 'not-found', message: 'It is not there.' });
      const data = async function* () {
        for (let at = 0; at < content.length; at += 65_536) yield content.subarray(at, at + 65_536);
      };
      return { name: 'a', data: data(), lacks: () => ({ count: 1, first: [], note: 'list' }) };
    },
    close: async () => {
      isOpen = false;
    },
  };
  const served = serveFiles(
    async () => {
      isOpen = true;
      return files;
    },
    input,
    output,
  );
  const answers = createInterface({ input: output })[Symbol.asyncIterator]();
  const ask = async (name: PointFileCall, params: object) => {
    input.write(toLine({ name, params }));
    return JSON.parse((await answers.next()).value);
  };
  expect((await answers.next()).value).toBe(FILES_PREAMBLE);
  expect(await ask('list', place)).toMatchObject({ error: { kind: 'conflict' } });
  expect(await ask('open', where)).toEqual({ result: { volumes: [] } });
  expect(await ask('list', place)).toMatchObject({ result: { entries: [{ name: 'a\u2028b\n' }] } });
  expect(await ask('begin', { ...place, names: ['none'] })).toMatchObject({ error: { kind: 'not-found' } });
  expect(await ask('begin', { ...place, names: ['a'] })).toEqual({ result: { name: 'a' } });
  const pieces: Buffer[] = [];
  for (;;) {
    const piece = Buffer.from((await ask('read', {})).result.data, 'base64');
    if (piece.length === 0) break;
    pieces.push(piece);
  }
  expect(Buffer.concat(pieces).equals(content)).toBe(true);
  expect(await ask('read', {})).toMatchObject({ result: { data: '', lacks: { count: 1 } } });
  input.end();
  await served;
  expect(isOpen).toBe(false);
});
