import { readFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import { onlyMigration } from './migrationGate.ts';

const uuid = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
const remote = 0x20008086;

const words = (...numbers: number[]): Buffer => {
  const bytes = Buffer.alloc(numbers.length * 4);
  for (const [index, number] of numbers.entries()) bytes.writeUInt32BE(number, index * 4);
  return bytes;
};
const text = (value: string): Buffer => {
  const bytes = Buffer.from(value);
  return Buffer.concat([words(bytes.length), bytes, Buffer.alloc((4 - (bytes.length % 4)) % 4)]);
};
const message = (procedure: number, content: Buffer = Buffer.alloc(0), program = remote): Buffer =>
  Buffer.concat([words(28 + content.length, program, 1, procedure, 0, 1, 0), content]);
const parameters = (...pairs: [string, string][]): Buffer =>
  Buffer.concat([
    words(pairs.length),
    ...pairs.flatMap(([name, value]) => [text(name), words(7), text(value)]),
  ]);

const xml = (id = uuid, name = 'web'): string => `<domain><name>${name}</name><uuid>${id}</uuid></domain>`;
const arrival = (definition = xml()): Buffer => message(303, parameters(['destination_xml', definition]));
const end = (name: string): Buffer => message(306, parameters(['destination_name', name]));

async function* inPieces(bytes: Buffer, size: number): AsyncGenerator<Buffer> {
  for (let at = 0; at < bytes.length; at += size) yield await Promise.resolve(bytes.subarray(at, at + size));
}

/** Returns the messages that got through, and the VMs that `admit` was asked about. */
async function pass(
  bytes: Buffer,
  { size = 1000, admitted = true } = {},
): Promise<{ passed: Buffer; asked: unknown[]; error: unknown }> {
  const passed: Buffer[] = [];
  const asked: unknown[] = [];
  let error: unknown;
  try {
    const gate = onlyMigration(inPieces(bytes, size), (vm) => {
      asked.push(vm);
      return Promise.resolve(admitted);
    });
    for await (const part of gate) passed.push(part);
  } catch (thrown) {
    error = thrown;
  }
  return { passed: Buffer.concat(passed), asked, error };
}

describe('of what a host sends to libvirt here', () => {
  it('only a migration gets through', async () => {
    const open = message(1);
    for (const procedure of [10, 11, 23, 148, 214, 309, 350]) {
      const { passed, error } = await pass(Buffer.concat([open, message(procedure)]));
      expect(error).toMatchObject({ kind: 'not-permitted' });
      expect(passed).toEqual(open);
    }
    // Calls of the QEMU driver, which give direct access to QEMU.
    expect((await pass(message(1, undefined, 0x20008087))).error).toMatchObject({ kind: 'not-permitted' });
  });

  it('only the migration of one expected VM gets through', async () => {
    const whole = Buffer.concat([message(1), arrival(), end('web'), message(2)]);
    const good = await pass(whole);
    expect(good).toEqual({ passed: whole, asked: [{ uuid, name: 'web' }], error: undefined });
    expect((await pass(arrival(), { admitted: false })).passed).toHaveLength(0);
    expect((await pass(Buffer.concat([arrival(), arrival()]))).passed).toEqual(arrival());
    expect((await pass(end('web'))).passed).toHaveLength(0);
    expect((await pass(Buffer.concat([arrival(), end('db')]))).passed).toEqual(arrival());
  });

  it('the VM may have any name', async () => {
    const named = Buffer.concat([
      arrival(xml(uuid, 'Größe &quot;7&quot; &amp; co ')),
      end('Größe "7" & co '),
    ]);
    expect(await pass(named)).toMatchObject({ passed: named, error: undefined });
  });

  it.each([
    ['without a definition', message(303, parameters())],
    ['with a second uuid', arrival(xml().replace('</domain>', `<uuid>${uuid}</uuid></domain>`))],
    [
      'with two definitions',
      message(303, parameters(['destination_xml', xml()], ['destination_xml', xml()])),
    ],
    ['under another name', message(303, parameters(['destination_xml', xml()], ['destination_name', 'db']))],
    ['whose length is wrong', message(303, words(1, 4_000_000_000))],
    ['that never ends', words(0xffffffff)],
    ['that is too short', words(4)],
  ])('no message gets through %s', async (_case, bytes) => {
    const { passed, asked, error } = await pass(bytes);
    expect(error).toMatchObject({ kind: expect.stringMatching('not-permitted|invalid-input') });
    expect({ passed: passed.length, asked }).toEqual({ passed: 0, asked: [] });
  });

  it.each([
    ['9.0', 1],
    ['9.0', 100_000],
    ['11.3', 7],
  ])('a real migration by libvirt %s gets through, in pieces of %d bytes', async (version, size) => {
    const recorded = await readFile(new URL(`../fixtures/migration-${version}.bin`, import.meta.url));
    const { passed, asked, error } = await pass(recorded, { size });
    expect(error).toBeUndefined();
    expect(passed.equals(recorded)).toBe(true);
    expect(asked).toMatchObject([{ name: 'web' }]);
  });
});
