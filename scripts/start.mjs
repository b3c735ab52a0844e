// Builds what is out of date and starts Minime: node scripts/start.mjs [options of the command minime]
import '../bin/requireNode.cjs';
import { existsSync } from 'node:fs';

if (existsSync(new URL('../node_modules/tsx', import.meta.url))) {
  const { register } = await import('tsx/esm/api');
  register();
  const { start } = await import('./start/start.ts');
  process.exitCode = await start(process.argv.slice(2), 'checkout');
} else {
  process.stderr.write('The dependencies are missing. Run: npm ci\n');
  process.exitCode = 1;
}
