import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import type { Runner } from '../../../ports/runner.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { uuid } from '../../testing/sampleRepository.ts';
import { readStopped } from './stoppedVm.ts';

it('the backup of a VM that is off ends if its storage or the repository hangs', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-off-'));
  try {
    const path = join(folder, 'web.raw');
    await writeFile(path, '');
    const xml = `<domain><devices><disk type='file'><driver type='raw'/><source file='${path}'/><target dev='vda'/></disk></devices></domain>`;
    const answers = { dumpxml: xml, domstate: 'shut off (shutdown)' };
    const runner = {
      run: async (argv: string[]) => ({
        ...{ code: 0, stderr: '' },
        stdout: answers[argv[3] as keyof typeof answers],
      }),
    } as unknown as Runner;
    const { host } = new FakeHost(folder);
    let elapsed = 0;
    host.clock.elapsed = () => elapsed;
    host.clock.sleep = async (ms) => void (elapsed += ms);
    const job = await readStopped(
      { host, runner, virsh: new Virsh(runner) },
      { uuid, name: 'web' },
      { excluded: [], tracked: new Map() },
    );
    await expect(job.watch(() => 0, new AbortController().signal)).rejects.toMatchObject({ kind: 'timeout' });
  } finally {
    await rm(folder, { recursive: true });
  }
}, 5000);
