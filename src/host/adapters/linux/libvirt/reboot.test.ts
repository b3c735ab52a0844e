import { setImmediate as turn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { systemClock } from '../../../ports/clock.ts';
import type { Runner } from '../../../ports/runner.ts';
import { rebootVm } from './reboot.ts';
import { Virsh } from './virsh.ts';

const uuid = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';

it('asks a guest to reboot only when virsh would report that it has', async () => {
  const asked: string[] = [];
  let say = (_line: string): void => undefined;
  let end = (): void => undefined;
  const runner: Runner = {
    follow: (_argv, onLine) => {
      say = onLine;
      const ended = new Promise<{ code: number; stderr: string }>((resolve) => {
        end = () => resolve({ code: 0, stderr: '' });
      });
      return { ended, stop: () => undefined };
    },
    run: async (argv) => {
      asked.push(argv.slice(3).join(' '));
      say("event 'reboot' for domain 'web'");
      end();
      return { code: 0, stdout: '', stderr: '' };
    },
    must: () => Promise.reject(new Error('not here')),
  };
  const rebooting = rebootVm(uuid, 90_000, { runner, virsh: new Virsh(runner), clock: systemClock });
  await turn();
  expect(asked).toEqual([]);
  say('running');
  await rebooting;
  expect(asked).toEqual([`reboot ${uuid}`]);
});
