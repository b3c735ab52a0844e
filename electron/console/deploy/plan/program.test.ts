import { expect, it } from 'vitest';
import { execute } from '../execute/execute.ts';
import { HOST_UNITS } from '../hostFiles.ts';
import { deployedCluster } from '../testing/deployedCluster.ts';
import { specOf } from '../testing/specs.ts';
import { programSteps } from './program.ts';

const context = {
  signal: new AbortController().signal,
  reporter: { step: () => undefined, finding: () => undefined },
};

/** Deploys to a host that booted at 1000 s and whose services started 50 s later. Returns the restarts. */
async function restartsFor(filesWrittenAt: number, heartbeat: string[] = []): Promise<string[]> {
  const { design, hosts } = deployedCluster(specOf(2));
  const [remote] = hosts;
  const [host] = design.hosts;
  if (remote === undefined || host === undefined) throw new Error('the cluster has hosts');
  remote.answer = (argv) => {
    if (argv[1] === 'is-enabled') return { stdout: 'enabled\n'.repeat(HOST_UNITS.length) };
    if (argv[1] === 'is-active')
      return { stdout: `${heartbeat.shift() ?? 'active'}\n${'active\n'.repeat(HOST_UNITS.length - 1)}` };
    if (argv[1] === 'show') return { stdout: 'ActiveState=active\nActiveEnterTimestampMonotonic=50000000\n' };
    if (argv[0] === 'stat') return { stdout: `${filesWrittenAt}\n` };
    return argv[0] === 'sh' ? { stdout: '1100.0\n100.0 0.0\n' } : undefined;
  };
  await execute(programSteps(host), context);
  return remote.commands.filter((command) => command.includes('try-restart'));
}

it('leaves services alone that started after their files were written', async () => {
  expect(await restartsFor(1020)).toEqual([]);
});

it('does not fail if the files were written while the clock of the host was ahead', async () => {
  expect(await restartsFor(9000)).toHaveLength(2);
});

it('waits for a heartbeat that is just restarting with its new files', async () => {
  expect(await restartsFor(1020, ['activating', 'activating'])).toEqual([]);
});
