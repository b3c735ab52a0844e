// `npm run runtime`: downloads Electron's runtime as `npm start` does, but starts nothing, and fails if it cannot.
import { join } from 'node:path';
import { root } from '../build/targets.ts';
import { fetchRuntime } from './download.ts';
import { installerEnvironment, readNpmSettings } from './downloadSettings.ts';
import { findRuntime } from './electronRuntime.ts';

const electronPackage = join(root, 'node_modules/electron');
const runtime = findRuntime(electronPackage, process.env);
const result =
  runtime === null
    ? await fetchRuntime(
        electronPackage,
        installerEnvironment(process.env, readNpmSettings(root, process.env)),
        console.log,
      )
    : { runtime };
if ('runtime' in result) {
  console.log(`Electron's runtime is ${result.runtime}`);
} else {
  console.error(`Electron's runtime could not be fetched: ${result.failure}.`);
  process.exitCode = 1;
}
