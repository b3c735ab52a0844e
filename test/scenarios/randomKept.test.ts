import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { keptIn } from './run/many.ts';
import { survive } from './run/random.ts';

it.each(readdirSync(keptIn).sort())('%s does not fail again', { timeout: 60_000 }, async (name) => {
  const { cluster, commands } = JSON.parse(readFileSync(join(keptIn, name), 'utf8'));
  const { wrong, log } = await survive({ cluster, commands: commands.join('\n') });
  expect({ wrong, log: wrong.length === 0 ? [] : log }).toEqual({ wrong: [], log: [] });
});
