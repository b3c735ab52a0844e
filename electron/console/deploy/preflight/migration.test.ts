import { expect, it } from 'vitest';
import { ScriptedHost } from '../testing/scriptedHost.ts';
import { specOf } from '../testing/specs.ts';
import { checkMigration } from './migration.ts';

it.each([
  [[], 'migration-ports'],
  [['49215'], 'migration-ports'],
  [['49214', '49215'], 'migration-blocked n2 0'],
])('if n2 does not answer at the ports %j of link 0: %s', async (silent: string[], expected) => {
  const nodes = ['n1', 'n2'].map((name) => {
    const remote = new ScriptedHost(name);
    remote.answer = (argv) => ({
      stdout: `reached 0 0\nreached 0 1\nreached 1 1\n${silent.some((port) => argv.includes(port)) ? '' : 'reached 1 0\n'}`,
    });
    return { name, hostId: name, remote };
  });
  const findings = await checkMigration(specOf(2), nodes, new AbortController().signal);
  expect(findings.map(({ id, host, subject }) => [id, host, subject].join(' ').trim())).toEqual([expected]);
});
