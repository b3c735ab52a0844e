import { createHmac } from 'node:crypto';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { canonical, type Definition, decodeDefinition, encodeDefinition } from './format.ts';

const key = Buffer.alloc(32, 7);
const definition: Definition = {
  clusterId: 'c1',
  host: 'n1',
  uuid: 'fd29d487-c3e2-4a4f-a031-b26a934ddaaf',
  name: 'web "a" Ü <&>',
  savedAt: 1_700_000_000_000,
  hash: 'ab'.repeat(32),
  memory: 167_772_160,
  vcpus: 2,
  autostart: false,
  content: {
    xml: '<domain>\u00fc\n</domain>\n',
    nvram: Buffer.from([0, 255, 1, 128]),
    tpm: [{ path: 'tpm2/tpm2-00.permall', bytes: Buffer.from('state') }],
    snapshots: [{ kind: 'checkpoint', xml: '<domaincheckpoint/>' }],
  },
};
const encoded = encodeDefinition(definition, key);

describe('a definition', () => {
  it('is read back unchanged, including NVRAM, TPM state and snapshots', () => {
    expect(decodeDefinition(encoded, key)).toEqual({ state: 'good', definition, file: encoded });
  });

  it('is valid whatever the order of its keys', () => {
    const reversed = Object.fromEntries(Object.entries(JSON.parse(encoded.toString())).reverse());
    expect(decodeDefinition(Buffer.from(JSON.stringify(reversed)), key).state).toBe('good');
  });

  it('is valid if a newer version of the host program has saved more in it', () => {
    const { hmac: _, ...body } = JSON.parse(encoded.toString());
    const newer = { ...body, tpm: [{ ...body.tpm[0], added: 1 }], added: { later: true } };
    const hmac = createHmac('sha256', key).update(canonical(newer)).digest('hex');
    const file = Buffer.from(JSON.stringify({ ...newer, hmac }));
    // Another host may know what was added, so it gets the same bytes.
    expect(decodeDefinition(file, key)).toEqual({ state: 'good', definition, file });
  });

  it('is refused if something was added to it without the key', () => {
    const changed = { ...JSON.parse(encoded.toString()), added: 1 };
    expect(decodeDefinition(Buffer.from(JSON.stringify(changed)), key).state).toBe('tampered');
  });

  it('is refused if it was signed with another key', () => {
    expect(decodeDefinition(encoded, Buffer.alloc(32, 8)).state).toBe('tampered');
  });

  it.each(['name', 'host', 'uuid', 'clusterId', 'xml', 'hash'])(
    'is refused when its %s was changed',
    (field) => {
      const changed = JSON.parse(encoded.toString());
      changed[field] = field === 'uuid' ? 'b2f81a63-7b02-4484-808c-1cb4f814d9f5' : `${changed[field]}x`;
      expect(decodeDefinition(Buffer.from(JSON.stringify(changed)), key).state).toBe('tampered');
    },
  );

  it('is unreadable if it was cut short at any byte', () => {
    // The last byte is a newline. Without it, the definition is still complete.
    for (let length = 0; length < encoded.length - 1; length++) {
      expect(decodeDefinition(encoded.subarray(0, length), key).state).toBe('unreadable');
    }
  });

  it('never accepts changed bytes as another definition, and never throws', async () => {
    await fc.assert(
      fc.property(fc.nat(encoded.length - 1), fc.integer({ min: 1, max: 255 }), (at, flip) => {
        const changed = Buffer.from(encoded);
        changed[at] = (changed[at] ?? 0) ^ flip;
        const verdict = decodeDefinition(changed, key);
        // Only a change of the final newline is harmless. Everything else must be refused.
        const accepted = verdict.state === 'good' ? verdict.definition : definition;
        expect(accepted).toEqual(definition);
      }),
      { numRuns: 3000 },
    );
  });

  it('accepts no path that leads out of its folder', () => {
    for (const path of ['../x', 'a/../../x', '/etc/passwd', '..']) {
      const bad = {
        ...definition,
        content: { ...definition.content, tpm: [{ path, bytes: Buffer.from('x') }] },
      };
      expect(decodeDefinition(encodeDefinition(bad, key), key).state).toBe('unreadable');
    }
  });
});
