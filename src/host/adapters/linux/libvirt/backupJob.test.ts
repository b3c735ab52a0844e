import { expect, it } from 'vitest';
import type { Clock } from '../../../ports/clock.ts';
import type { Runner } from '../../../ports/runner.ts';
import { endBackupJob } from './backupJob.ts';
import { Virsh } from './virsh.ts';

const uuid = '0f4a3b0c-6a0e-4f83-9d53-0d6a9c3f5a11';

/** QEMU needs `endsAfterMs` to end the job. Resolves with the times at which libvirt was asked to end it. */
async function requestsToEnd(endsAfterMs: number): Promise<number[]> {
  let time = 0;
  const asked: number[] = [];
  const run: Runner['run'] = async (argv) => {
    if (argv[3] === 'domjobabort') asked.push(time);
    const isOver = asked.length > 0 && time >= endsAfterMs;
    return isOver
      ? { code: 1, stdout: '', stderr: 'error: no domain backup job present\n' }
      : {
          code: 0,
          stdout: '<domainbackup><server socket="minime-backup-1.sock"/></domainbackup>\n',
          stderr: '',
        };
  };
  const clock: Pick<Clock, 'elapsed' | 'sleep'> = {
    elapsed: () => time,
    sleep: async (ms) => {
      time += ms;
    },
  };
  await endBackupJob(new Virsh({ run } as Runner), clock as Clock, uuid);
  return asked;
}

it('libvirt is asked once to end a backup job, and again only if nothing happens for seconds', async () => {
  expect(await requestsToEnd(500)).toEqual([0]);
  expect((await requestsToEnd(3000)).length).toBe(2);
});
