import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { afterAll, expect, it, vi } from 'vitest';
import { parseSequence } from './case/sequence.ts';
import { Players } from './run/players.ts';

const players = await Players.start();
afterAll(() => players.close());

vi.setConfig({ maxConcurrency: availableParallelism() });

it.concurrent.each(readFileSync(new URL('kept.txt', import.meta.url), 'utf8').match(/^\w.*/gm) ?? [])(
  '%s',
  async (sequence) => {
    expect((await players.play(parseSequence(sequence))).failure).toBeUndefined();
  },
);
