import { type ChildProcess, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { withoutSysTime } from './capabilities.ts';
import { initProcess } from './container.ts';

/** The port at which a host has its cable to `peer`: /dev/ttyUSB2 for n2. */
export const serialPortTo = (peer: string): string => `/dev/ttyUSB${peer.replace(/\D/g, '')}`;

/**
 * A null-modem cable between two hosts, made of a pty in each. It lasts until `pull` is called or this process ends, and
 * over boots of the hosts.
 */
export function laySerialCable(lab: string, one: string, other: string): { pull(): Promise<void> } {
  const script = readFileSync(join(import.meta.dirname, 'serialPort.pl'), 'utf8');
  const ends = new Map<string, ChildProcess>();
  let isPulled = false;
  const keep = async (host: string, peer: string): Promise<void> => {
    while (!isPulled) {
      const init = await initProcess(lab, host);
      if (init !== undefined && !isPulled) {
        const [program, ...options] = withoutSysTime;
        const argv = [
          ...options,
          'nsenter',
          `--target=${init}`,
          '--all',
          'perl',
          '-e',
          script,
          serialPortTo(peer),
        ];
        const end = spawn(program, argv, { stdio: ['pipe', 'pipe', 'ignore'] });
        ends.set(host, end);
        // The host has lost its power.
        end.stdin.on('error', () => undefined);
        end.stdout.on('data', (bytes: Buffer) => ends.get(peer)?.stdin?.write(bytes));
        await new Promise((resolve) => end.on('close', resolve));
        ends.delete(host);
      }
      if (!isPulled) await sleep(1000);
    }
  };
  const kept = Promise.all([keep(one, other), keep(other, one)]);
  return {
    pull: async () => {
      isPulled = true;
      for (const end of ends.values()) end.stdin?.end();
      await kept;
    },
  };
}
