import { test } from 'vitest';
import { recordEmbedded } from '../make/samples/embeddedRun.ts';
import { expectAsReleased } from './compareRun.ts';

test('embedded hosts store only listed formats, and print all JSON fields of the releases', async () => {
  expectAsReleased('embedded', await recordEmbedded());
});
