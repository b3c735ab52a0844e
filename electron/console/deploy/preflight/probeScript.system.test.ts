import { execFileSync, spawnSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { TCP_PROBE } from './tcpProbe.ts';
import { UDP_PROBE } from './udpProbe.ts';

describe.each([
  ['UDP', UDP_PROBE],
  ['TCP', TCP_PROBE],
])('the %s probe', (_, { perl, python }) => {
  it('is valid perl', () => {
    expect(spawnSync('perl', ['-c', '-'], { input: perl, encoding: 'utf8' }).stderr).toContain('syntax OK');
  });

  it('is valid python', () => {
    const check = 'import ast, sys; ast.parse(sys.stdin.read()); print("fine")';
    expect(execFileSync('python3', ['-c', check], { input: python, encoding: 'utf8' })).toBe('fine\n');
  });
});
