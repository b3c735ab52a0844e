import { join } from 'node:path';
import type { Heard } from '../../../../contract/cluster/heartbeats.ts';
import type { Heartbeats } from '../../../ports/heartbeats.ts';
import { type Runner } from '../../../ports/runner.ts';
import { parseJson } from '../../../util/json.ts';
import { namesInMemory, readInMemory } from '../libvirt/processes/processes.ts';
import { heardIn, monotonicMs, viewSchema } from './view.ts';

/** Below the run folder: what `resources/host/bin/heartbeat` saw, and what the agent heard on its cables. */
export const viewFolders = { storage: 'heartbeats', serial: 'cables' } as const;

export const linuxHeartbeats = (runFolder: string): Heartbeats => ({
  heard: async () => Object.values(viewFolders).flatMap((name) => heardBelow(join(runFolder, name))),
});

function heardBelow(folder: string): Heard[] {
  try {
    return namesInMemory(folder)
      .filter((name) => name.endsWith('.json'))
      .flatMap((name) => viewSchema.safeParse(parseJson(readInMemory(join(folder, name)))).data ?? [])
      .flatMap((view) => heardIn(view, monotonicMs()));
  } catch {
    // Only root can look.
    return [];
  }
}

export async function fencedRun(runner: Runner): Promise<string | undefined> {
  const said = await runner.must([
    'systemctl',
    'show',
    '--property=ActiveState,InvocationID',
    'sbd.service',
    'pacemaker.service',
  ]);
  return said.match(/^ActiveState=active$/gm)?.length === 2 ? said : undefined;
}
