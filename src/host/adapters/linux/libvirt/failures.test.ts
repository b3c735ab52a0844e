import { expect, it } from 'vitest';
import type { Runner } from '../../../ports/runner.ts';
import { obstacleOf } from './trial/obstacleOf.ts';
import { Virsh } from './virsh.ts';

const said = (daemon: string): string =>
  `Failed to connect socket to '/var/run/libvirt/${daemon}-sock': No such file or directory`;

function listPoolsWithout(daemon: string): Promise<string> {
  const run: Runner['run'] = async () => ({ code: 1, stdout: '', stderr: `error: ${said(daemon)}\n` });
  return new Virsh({ run } as Runner).run(['pool-list']);
}

it('names the daemon of a driver that is off, and does not take libvirt for unreachable', async () => {
  const remedy = expect.stringContaining('systemctl enable --now virtstoraged.socket');
  await expect(listPoolsWithout('virtstoraged')).rejects.toMatchObject({
    info: { kind: 'tool-failed', remedy },
  });
  expect(obstacleOf(said('virtstoraged'))).toMatchObject({ remedy });
});

it('takes libvirt for unreachable without virtqemud', async () => {
  await expect(listPoolsWithout('virtqemud')).rejects.toMatchObject({ kind: 'unreachable' });
});
