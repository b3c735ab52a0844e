import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import manifest from '../../../node_modules/@napi-rs/keyring/package.json' with { type: 'json' };
import { projectFolder } from '../electron/shell.ts';

const copied = [
  ...['package.json', 'electron-builder.yml', 'out', 'packaging', 'resources', 'scripts/package'],
  ...['node_modules/electron/package.json', 'node_modules/@napi-rs/keyring'],
];

/** The built project as it is on another machine, such as `darwin-x64`, with a stand-in for that keyring addon. */
export function projectOn(machine: string, parent: string): string {
  const folder = join(parent, machine);
  for (const path of copied) cpSync(join(projectFolder, path), join(folder, path), { recursive: true });
  const name = `@napi-rs/keyring-${machine}`;
  const addon = join(folder, 'node_modules', name);
  mkdirSync(addon, { recursive: true });
  writeFileSync(join(addon, 'package.json'), JSON.stringify({ name, version: manifest.version }));
  writeFileSync(join(addon, `keyring.${machine}.node`), '');
  return folder;
}
