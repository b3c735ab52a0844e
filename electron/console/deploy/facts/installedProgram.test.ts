import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { ScriptedHost } from '../testing/scriptedHost.ts';
import { programDiffers } from './installedProgram.ts';
import { probeOf } from './probe.ts';

const files = ['/unit', '/program'].map((path) => ({ path, mode: '0644', bytes: Buffer.from('ours') }));

it.each([
  [{ '/unit': 'ours', '/program': 'ours' }, false],
  [{ '/unit': 'ours', '/program': 'other' }, true],
  [{ '/unit': 'other', '/program': 'ours' }, true],
  [{ '/program': 'ours' }, true],
])('a host with %j differs: %s', async (there, differs) => {
  const host = new ScriptedHost('n1');
  const lines = Object.entries(there).map(
    ([path, text]) => `${createHash('sha256').update(text).digest('hex')}  ${path}\n`,
  );
  host.answer = () => ({ stdout: `${lines.join('')}good 22.1.0 /usr/bin/node\n` });
  expect(await programDiffers(probeOf(host), { version: '1', files })).toBe(differs);
});
