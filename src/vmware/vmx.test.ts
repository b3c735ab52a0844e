import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { biosUuid, guestUuid } from './uuid.ts';
import { editVmx, parseVmx } from './vmx.ts';

const latin = (text: string): Buffer => Buffer.from(text, 'latin1');

it.each([
  ['UTF-8', Buffer.from('displayName = "Büro €"\n')],
  [
    'UTF-8 with a mark, against its word',
    Buffer.from('\ufeff.encoding = "windows-1252"\r\ndisplayName = "Büro €"'),
  ],
  ['UTF-16', Buffer.from('\ufeffdisplayName = "Büro €"\r\n', 'utf16le')],
  ['windows-1252', latin('.encoding = "windows-1252"\rDISPLAYNAME="B\xfcro \x80"\r')],
  ['windows-1252, against its word', latin('.encoding = "UTF-8"\ndisplayname = B\xfcro \x80 # no quotes\n')],
  ['escapes', latin('#!/usr/bin/vmware\ndisplayName = "old"\ndisplayName = "B|C3|BCro |e2|82|ac"')],
])('reads %s, also after a change', (_name, bytes) => {
  expect(parseVmx(bytes).get('displayName')).toBe('Büro €');
  const changed = parseVmx(editVmx(bytes, { annotation: '日本' }));
  expect([changed.get('displayName'), changed.get('annotation')]).toEqual(['Büro €', '日本']);
});

it('does not take the second byte of a character for an escape', () => {
  expect(parseVmx(latin('.encoding = "Shift_JIS"\na = "\x83\x7c22"')).get('a')).toBe('ポ22');
});

it('changes only the lines that it must, in the encoding of the file', () => {
  const before = '.encoding = "windows-1252"\r\n# \xe4\r\nA = "1"\r\nb=2\r\na = "3"\r\nc  =  "\x81"';
  expect(Buffer.from(editVmx(latin(before), { a: '€"', B: undefined, d: 'x' })).toString('latin1')).toBe(
    '.encoding = "windows-1252"\r\n# \xe4\r\nA = "\x80|22"\r\nc  =  "\x81"\r\nd = "x"\r\n',
  );
  expect(() => editVmx(latin(before), { 'a\nb': '' })).toThrow('not a key');
});

it('keeps any value as text', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: fc.constantFrom(...Array.from('"|#=\n\r\0 22$(ü😀\\')) }), (value) => {
      const vmx = parseVmx(editVmx(latin('a = "1"'), { b: value }));
      expect([vmx.keys, vmx.get('b')]).toEqual([['a', 'b'], value]);
    }),
  );
});

it('refuses what is no .vmx, or too large', () => {
  const binary = latin('\x8b\x01\xe7=\x12\xff');
  for (const bytes of [latin(''), latin('a = 1\0'), binary, Buffer.alloc(2 ** 20 + 1, 'a=1\n')])
    expect(() => parseVmx(bytes)).toThrow('cannot be read');
});

it('converts between the UUID of VMware and that of the guest', () => {
  const bios = '56 4d 01 02 03 04 05 06-07 08 09 0a 0b 0c 0d 0e';
  const guest = '02014d56-0403-0605-0708-090a0b0c0d0e';
  expect([bios, '564D0102-0304-0506-0708-090A0B0C0D0E'].map(guestUuid)).toEqual([guest, guest]);
  expect(biosUuid(guest)).toBe(bios);
  expect(['', '56 4d', '0'.repeat(32)].map(guestUuid)).toEqual([undefined, undefined, undefined]);
});
