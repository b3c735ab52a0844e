import './repeatable.ts';
import { surviveAbandonedFiles } from '../../../src/embedded/files/abandonedFiles.ts';
import { drawScript } from '../actions/all.ts';
import { Dice } from '../case/dice.ts';
import type { Sequence } from '../case/sequence.ts';
import { drawTraits } from '../case/traits.ts';
import { type Outcome, play } from './play.ts';

export type Request = ({ seed: number; number: number } | Sequence) & { isVerbose?: boolean | undefined };

function answer(request: Request): Promise<Outcome> {
  // Each aborted signal makes an error, and its stack takes longer than most steps.
  Error.stackTraceLimit = request.isVerbose === true ? 10 : 0;
  if ('steps' in request) {
    const script = request.steps.map((step) => ({ wait: () => step.wait, choose: () => step }));
    return play(request.traits, script, request.isVerbose);
  }
  const dice = new Dice(`${request.seed} ${request.number}`);
  return play(drawTraits(dice, process.env.MINIME_SITES), drawScript(dice), request.isVerbose);
}

// An exception ends this process, and its parent reports that with the case.
process.on('message', (request: Request) => void answer(request).then((outcome) => process.send?.(outcome)));
process.on('disconnect', () => process.exit());

surviveAbandonedFiles();
