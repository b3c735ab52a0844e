import './repeatable.ts';
import { surviveAbandonedFiles } from '../../../src/embedded/files/abandonedFiles.ts';
import { drawScript, type Script } from '../actions/all.ts';
import { Dice } from '../case/dice.ts';
import { drawOpening } from '../case/openings.ts';
import type { Sequence } from '../case/sequence.ts';
import { drawKind, drawTraits } from '../case/traits.ts';
import { type Outcome, play } from './play.ts';

export type Request = ({ seed: number; number: number } | Sequence) & { isVerbose?: boolean | undefined };

const scriptOf = ({ steps }: Sequence): Script =>
  steps.map((step) => ({ wait: () => step.wait, choose: () => step }));

function answer(request: Request): Promise<Outcome> {
  // Each aborted signal makes an error, and its stack takes longer than most steps.
  Error.stackTraceLimit = request.isVerbose === true ? 10 : 0;
  if ('steps' in request) return play(request.traits, scriptOf(request), request.isVerbose);
  const dice = new Dice(`${request.seed} ${request.number}`);
  const kind = process.env.MINIME_SITES ?? drawKind(dice);
  const opening = drawOpening(dice, kind);
  // An opening needs its hosts.
  const drawn = drawTraits(dice, kind).filter(
    (trait) => opening.steps.length === 0 || !['single', 'degraded'].includes(trait),
  );
  const traits = [...new Set([...drawn, ...opening.traits])];
  return play(traits, [...scriptOf(opening), ...drawScript(dice)], request.isVerbose);
}

// An exception ends this process, and its parent reports that with the case.
process.on('message', (request: Request) => void answer(request).then((outcome) => process.send?.(outcome)));
process.on('disconnect', () => process.exit());

surviveAbandonedFiles();
