// npm runs this before it packs Minime, when it installs Minime from a git URL, and after `npm ci` in a checkout.
// It cannot use tsx: the development packages may be missing.
import '../bin/requireNode.cjs';
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, lstatSync, mkdirSync, readdirSync, realpathSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';

const root = realpathSync(join(import.meta.dirname, '..'));
const { env } = process;
const isGlobal = env.npm_config_global === 'true' || env.npm_config_location === 'global';

/** @param {string | undefined} path */
const isRoot = (path) => path !== undefined && existsSync(path) && realpathSync(path) === root;

/**
 * Runs a Node program. Its output goes to stderr, because scripts read the name of the file from `npm pack`.
 * @param {string[]} words
 */
function run(words) {
  const { status } = spawnSync(process.execPath, words, { cwd: root, stdio: ['ignore', 2, 2] });
  if (status !== 0) process.exit(status ?? 1);
}

/**
 * To install a git URL, npm runs `npm install` in a temporary clone. With --global, that inherits the flag: it installs
 * no development packages, and replaces the destination with a link to the clone, which is deleted afterwards
 * (https://github.com/npm/cli/issues/6984). So this puts a folder back, with the dependency that npm had unpacked there.
 */
function restoreDestination() {
  const lib = process.platform === 'win32' ? '' : 'lib';
  const destination = join(env.npm_config_global_prefix ?? '', lib, 'node_modules/minime');
  if (!isRoot(destination) || !lstatSync(destination).isSymbolicLink()) return;
  unlinkSync(destination);
  mkdirSync(destination);
  const scope = 'node_modules/@napi-rs';
  for (const name of readdirSync(join(root, scope)).filter((each) => each.startsWith('keyring'))) {
    cpSync(join(root, scope, name), join(destination, scope, name), { recursive: true });
  }
}

const setsUpCheckout =
  ['ci', 'install'].includes(env.npm_command ?? '') && !isGlobal && isRoot(env.npm_config_local_prefix);

// A checkout needs no build yet: `npm start` builds what is out of date.
if (!setsUpCheckout) {
  if (!existsSync(join(root, 'node_modules/tsx'))) {
    // The flags override what the calling npm passes on in the environment.
    const flags = [
      '--global=false',
      '--location=project',
      '--dry-run=false',
      '--include=dev',
      '--include=optional',
    ];
    run([env.npm_execpath ?? 'npm', 'ci', '--ignore-scripts', '--prefix', root, ...flags]);
  }
  run(['scripts/build.mjs']);
  // npm sets this variable only while it prepares a clone. A link that `npm link` made must stay.
  if (isGlobal && env._PACOTE_NO_PREPARE_ !== undefined) restoreDestination();
}
