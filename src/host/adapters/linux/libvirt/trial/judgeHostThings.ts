import type { TrialObstacle } from '../../../../../contract/vm/trial.ts';
import type { HostThing } from '../../../../ports/hypervisor.ts';
import type { Runner } from '../../../../ports/runner.ts';

const answerMs = 10_000;

/** Looks for the files, folders and devices that the trial start leaves out, and names what nothing can prove. */
export async function judgeHostThings(
  runner: Pick<Runner, 'run'>,
  things: readonly HostThing[],
): Promise<{ obstacles: TrialObstacle[]; leftOut: string[] }> {
  const found = await Promise.all(
    things.map(async (thing): Promise<TrialObstacle[]> => {
      if (thing.is !== 'checked') return [];
      const { what, path } = thing;
      const { code } = await runner.run(['test', '-e', path], { timeoutMs: answerMs, onStorage: true });
      const remedy = `Provide ${path} there as on the home host of the VM, or change the definition.`;
      return code === 0 ? [] : [{ title: `no ${what} ${path}`, remedy }];
    }),
  );
  return {
    obstacles: found.flat(),
    leftOut: things.flatMap(({ is, what }) => (is === 'unknown' ? what : [])),
  };
}
