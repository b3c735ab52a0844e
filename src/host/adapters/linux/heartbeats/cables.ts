import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { cablesOf } from '../../../../contract/cluster/heartbeats.ts';
import { pause } from '../../../../util/time.ts';
import type { Host } from '../../../host.ts';
import type { Runner } from '../../../ports/runner.ts';
import { libvirtPaths } from '../libvirt/paths.ts';
import { namesInMemory } from '../libvirt/processes/processes.ts';
import { viewFolders } from './linuxHeartbeats.ts';
import { carryCable } from './serialCable.ts';

/** Deployment changes the cables without restarting the agent. */
const lookEveryMs = 5000;

/** Carries the heartbeat over all serial cables of this host until `signal` is aborted. Never rejects. */
export async function carryCables(host: Host, runner: Runner, signal: AbortSignal): Promise<void> {
  const folder = join(host.paths.run, viewFolders.serial);
  const countVms = vmCounter(host);
  let carried = { about: '', end: async (): Promise<void> => undefined };
  while (!signal.aborted) {
    try {
      const { serialCables = [], nodeName: self = '', clusterId = '' } = (await host.config()) ?? {};
      const cables = cablesOf(serialCables, self);
      const about = JSON.stringify(cables);
      if (about !== carried.about) {
        await carried.end();
        rmSync(folder, { recursive: true, force: true });
        const common = { self, clusterId, key: await host.clusterKey(), folder, countVms };
        const abort = new AbortController();
        const ended = cables.map((cable) => carryCable(runner, { ...cable, ...common }, abort.signal));
        const end = async (): Promise<void> => {
          abort.abort();
          await Promise.all(ended);
        };
        carried = { about, end };
      }
    } catch (error) {
      host.log.warn({ error }, 'cannot start the heartbeat over serial cables');
    }
    await pause(host.clock, lookEveryMs, { signal });
  }
  await carried.end();
}

/** To search all processes each second would take too much time. So that is done only if libvirt's files change. */
function vmCounter({ hypervisor, clock }: Host): () => Promise<number> {
  let known = { files: '', count: 0, until: 0 };
  return async () => {
    const files = namesInMemory(libvirtPaths.running).join('/');
    if (files !== known.files || clock.elapsed() >= known.until)
      known = { files, count: (await hypervisor.processes()).length, until: clock.elapsed() + 30_000 };
    return known.count;
  };
}
