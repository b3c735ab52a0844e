// Records what this checkout stores and prints: npm run release:samples -- NAME [RUN...]

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { buildHostProgram } from '../../../../scripts/build/hostProgram.ts';
import { type Recording, samplesFolder, saveRecording } from '../../formats/recording.ts';
import { recordCluster } from './clusterRun.ts';
import { recordConsole } from './consoleRun.ts';
import { recordEmbedded } from './embeddedRun.ts';
import { recordHashes } from './hashesRun.ts';
import { recordHost } from './hostRun.ts';
import { recordMedia } from './mediaRun.ts';

const runs: Record<string, () => Promise<Recording>> = {
  console: recordConsole,
  embedded: recordEmbedded,
  host: recordHost,
  cluster: recordCluster,
  media: recordMedia,
  hashes: recordHashes,
};

const [name, ...chosen] = process.argv.slice(2);
if (name === undefined || chosen.some((run) => !(run in runs))) {
  console.error(
    `Give a name, such as the version, and optionally some of these runs: ${Object.keys(runs).join(', ')}.`,
  );
  process.exit(2);
}
for (const [run, record] of Object.entries(runs)) {
  if (chosen.length > 0 && !chosen.includes(run)) continue;
  if (existsSync(join(samplesFolder, `${name}-${run}.json.br`))) {
    console.log(`${name}-${run} exists, and is never made again.`);
    continue;
  }
  console.log(`Recording ${name}-${run}.`);
  if (run === 'host' || run === 'cluster') await buildHostProgram('out/host/vmcl.cjs');
  saveRecording(`${name}-${run}`, await record());
}
// Embedded hosts expect to end with their process, and may have left timers in this one.
process.exit(0);
