import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { vmwareCase } from '../../../../../../test/support/vmwareCase.ts';
import { MinimeError } from '../../../../../contract/errors.ts';
import { commandOf } from '../../ssh/shell.ts';
import { cannot, clonedShare, faultIn, hasFailed, registeredId, troubleIn, worldsOf } from './output.ts';
import { Sftp } from './sftp.ts';

test('any text stays one word of a command', async () => {
  const part = fc.constantFrom("'", '"', '\\', '\n', ' ', '$(id)', '`id`', '*', ';', '-n', 'ü', '%s');
  const words = await fc.sample(fc.string({ unit: part }), 200);
  const output = execFileSync('sh', ['-c', commandOf('printf', '%s\\0', ...words)]).toString();
  expect(output.split('\0').slice(0, -1)).toEqual(words);
  expect(() => commandOf('a\0b')).toThrow('zero byte');
});

test('no code names the commands that delete a VM or all its snapshots', () => {
  const root = join(import.meta.dirname, '..');
  const sources = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((file) =>
    /(?<!test)\.ts$/.test(file),
  );
  expect(sources).toContain(join('shell', 'tools.ts'));
  const dangerous = /vmsvc\/destroy|'destroy'|removeall|Destroy_Task/i;
  expect(sources.filter((file) => dangerous.test(readFileSync(join(root, file), 'utf8')))).toEqual([]);
});

test('tells failures of vim-cmd, also with the exit code 0', () => {
  const exists = '(vim.fault.AlreadyExists) {\n   name = "51",\n}';
  expect(
    [exists, 'Powering on VM:\nPower on failed', 'Powering on VM:'].map((said) =>
      hasFailed({ code: 0, said }),
    ),
  ).toEqual([true, true, false]);
  expect([registeredId('17\n'), registeredId(exists)]).toEqual(['17', undefined]);
});

test('reads a fault that follows the verb, as ESXi 8 prints it', () => {
  const said = vmwareCase('esxi8-fault-after-verb/output.txt').toString();
  expect([faultIn(said), troubleIn(said), hasFailed({ code: 0, said })]).toEqual([
    'InvalidPowerState',
    'conflict',
    true,
  ]);
  expect(hasFailed({ code: 0, said: 'Create snapshot failed: in words that are new' })).toBe(true);
  expect(hasFailed({ code: 0, said: '--Snapshot Name : Update failed: (vim.fault.NotFound) {' })).toBe(false);
});

test.each([
  ['(vim.fault.NotFound) {', 'not-found'],
  ["cat: can't open '/a/No such file or directory': Device or resource busy", 'busy'],
  ['Failed to open disk: Failed to lock the file (16392).', 'busy'],
  ['Failed to clone disk: The file already exists (39).', 'conflict'],
  ['cat: write error: No space left on device', 'storage'],
  ['Failed to login: Connection reset by peer', 'unreachable'],
  ["cat: can't open '/a/a.vmx': Invalid argument", 'busy'],
  ['Power on failed', 'tool-failed'],
])('"%s" means %s', (said, trouble) => {
  expect(troubleIn(said)).toBe(trouble);
});

test('reads the progress of a clone, and the processes of one VM', () => {
  expect(clonedShare("Cloning disk 'a.vmdk'...\n\rClone: 9% done.\rClone: 42% done.\rClone: 4")).toBe(0.42);
  const block = (world: number, vmx: string): string =>
    `web\n   World ID: ${world}\n   Process ID: 0\n   Config File: ${vmx}`;
  expect(worldsOf([block(1, '/v/a.vmx.vmx'), block(2, '/v/a.vmx')].join('\n\n'), '/v/a.vmx')).toEqual(['2']);
});

test('any output gives a result within its bounds', async () => {
  const part = fc.oneof(
    fc.string(),
    fc.constantFrom(
      '\n',
      '\r',
      'Clone: ',
      '999',
      '% done',
      '(vim.fault.',
      'constructor',
      ') {',
      ' World ID: ',
      '\n   Config File: x\n',
    ),
  );
  await fc.assert(
    fc.property(fc.array(part, { maxLength: 30 }), (parts) => {
      const said = parts.join('');
      expect(clonedShare(said)).toBeLessThanOrEqual(1);
      expect([registeredId(said) ?? '0', ...worldsOf(said, 'x')].join('')).toMatch(/^\d+$/);
      expect(faultIn(said) ?? 'none').toMatch(/^\w+$/);
      expect(cannot('esx1', 'do it', said).info.remedy).toMatch(/\.$/);
    }),
  );
});

test('any answers of SFTP fill a read, or give a clear error', async () => {
  const packet = (type: number, id: number, first: number, body: Uint8Array): Buffer => {
    const header = Buffer.alloc(13, type);
    header.writeUInt32BE(9 + body.length);
    header.writeUInt32BE(id, 5);
    header.writeUInt32BE(first, 9);
    return Buffer.concat([header, body]);
  };
  const answer = fc.oneof(
    fc.uint8Array(),
    fc
      .tuple(fc.constantFrom(101, 102, 103), fc.nat(2), fc.nat(6), fc.uint8Array({ maxLength: 6 }))
      .map((fields) => packet(...fields)),
  );
  await fc.assert(
    fc.property(fc.array(answer, { maxLength: 3 }), async (answers) => {
      const input = new PassThrough();
      const output = new PassThrough();
      const all = [Buffer.of(0, 0, 0, 5, 2, 0, 0, 0, 3), packet(102, 0, 1, Buffer.of(7)), ...answers];
      input.on('data', () => output.write(all.shift() ?? '', () => all.length === 0 && output.end()));
      const read = async (): Promise<void> => {
        const sftp = await Sftp.over('esx1', { input, output, stop: () => output.destroy() }, 25);
        await (await sftp.open('/a', 'read')).read(Buffer.alloc(4), 0);
      };
      const error = await read().catch((thrown: unknown) => thrown);
      expect(error === undefined || error instanceof MinimeError).toBe(true);
    }),
  );
});
