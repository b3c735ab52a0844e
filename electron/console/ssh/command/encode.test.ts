import { describe, expect, it } from 'vitest';
import { commandLine } from './commandLine.ts';
import { encodeArgument } from './encode.ts';

describe('arguments', () => {
  it('are refused if they cannot be passed to a program', () => {
    expect(() => encodeArgument('a\0b')).toThrow(/NUL/);
    expect(() => commandLine([], 'none')).toThrow(/no program/);
    expect(() => encodeArgument('\ud800')).toThrow(/half a Unicode character/);
    expect(() => commandLine(['true', 'x'.repeat(140_000)], 'none')).toThrow(
      /more arguments than a host accepts/,
    );
  });

  it('are encoded without characters that a shell could interpret', () => {
    expect(encodeArgument("it's $5!\n")).toMatch(/^[A-Za-z0-9./:@,+_-]+$/);
    expect(encodeArgument('')).toBe('_');
    expect(encodeArgument('_')).not.toBe('_');
  });
});
