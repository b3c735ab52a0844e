import type { Drill } from '../../../contract/cluster/drill.ts';
import type { HostCallResult } from '../../../contract/host-api/hostProtocol.ts';
import { nameOf } from '../../cluster/history/drillMark.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import type { Host } from '../../host.ts';
import { type FenceTestOptions, fenceTest } from './fenceTest.ts';
import { requireTarget } from './target.ts';

/** Fences `target` and lets its failover happen. Rejects like `requireTarget` before anything changes. */
export async function beginDrill(
  host: Host,
  target: string,
  { expected, by, ...options }: Omit<FenceTestOptions, 'by'> & Pick<Drill, 'by' | 'expected'>,
): Promise<HostCallResult<'drill.begin'>> {
  requireTarget(target, await host.engine.state());
  const drill: Drill = { by, at: Math.floor(host.clock.now()), expected };
  await host.engine.removeDocument(nameOf(target));
  await host.engine.createDocument(nameOf(target), JSON.stringify(drill));
  await noteEvent(host, {
    kind: 'drill',
    severity: 'warning',
    host: target,
    by,
    text: `A fire drill began: ${target} is fenced, so that its VMs have to restart on the other hosts.`,
  });
  try {
    const result = await fenceTest(host, target, { ...options, by });
    if (!result.ok) await host.engine.removeDocument(nameOf(target));
    return result;
  } catch (error) {
    // If the admin stopped waiting, the host may still be fenced, and that must count as a drill.
    if (!options.signal.aborted) await host.engine.removeDocument(nameOf(target));
    throw error;
  }
}
