// The command of an installed Minime. It is built to out/cli/minime.js, which bin/minime.cjs loads.
import { start } from './start.ts';

process.exitCode = await start(process.argv.slice(2), 'installed');
