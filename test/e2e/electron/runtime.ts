import { join } from 'node:path';
import { findRuntime } from '../../../scripts/start/electronRuntime.ts';

export const double = join(import.meta.dirname, '../../electron-double/electron');

/**
 * The executable that the tests start: Electron if it has been downloaded and there is a display for its windows, or
 * else the double. With MINIME_REQUIRE_ELECTRON, this throws instead of choosing the double.
 */
export function runtimeForTests(packageFolder: string, environment: NodeJS.ProcessEnv): string {
  const runtime = findRuntime(packageFolder, {});
  const hasDisplay =
    process.platform !== 'linux' || Boolean(environment.DISPLAY || environment.WAYLAND_DISPLAY);
  if (runtime !== null && hasDisplay) return runtime;
  if (!environment.MINIME_REQUIRE_ELECTRON) return double;
  const lack =
    runtime === null ? "Electron's runtime is missing. Run: npm run runtime" : 'there is no display.';
  throw new Error(`MINIME_REQUIRE_ELECTRON forbids the double, but ${lack}`);
}
