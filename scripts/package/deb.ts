import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import manifest from '../../package.json' with { type: 'json' };
import { root } from '../build/targets.ts';

/** Not /usr/lib/minime: deployment owns that folder, and the console may be installed on a host. */
const HOME = 'usr/lib/minime-console';

/** Makes a Debian package for this machine's architecture from the file of `npm pack`. Returns its path. */
export function buildDeb(packed: string, outputFolder: string): string {
  const architecture = tool('dpkg', '--print-architecture');
  const output = join(outputFolder, `minime_${manifest.version}_${architecture}.deb`);
  const tree = mkdtempSync(join(tmpdir(), 'minime-deb-'));
  try {
    addProgram(tree, packed);
    put(tree, 'usr/share/applications/minime.desktop', read('packaging/minime.desktop'));
    put(tree, 'usr/share/icons/hicolor/scalable/apps/minime.svg', read('src/ui/shell/frame/icon.svg'));
    put(tree, 'usr/share/doc/minime/copyright', `${read('LICENSE')}\n${bundledLicenses}`);
    const kibibytes = Number.parseInt(tool('du', '-sk', '--apparent-size', tree), 10);
    put(tree, 'DEBIAN/control', control(architecture, kibibytes));
    // The modes must not depend on the umask, and only the command is a program on this machine.
    tool('chmod', '-R', 'a-x,u=rwX,go=rX', tree);
    chmodSync(join(tree, HOME, 'bin/minime.cjs'), 0o755);
    tool('dpkg-deb', '--root-owner-group', '-Zgzip', '--build', tree, `${output}.new`);
    renameSync(`${output}.new`, output);
    return output;
  } finally {
    rmSync(tree, { recursive: true, force: true });
    rmSync(`${output}.new`, { force: true });
  }
}

const bundledLicenses = `The licenses of the bundled packages are in /${HOME}/out/*/licenses.md.\n`;

function addProgram(tree: string, packed: string): void {
  const home = join(tree, HOME);
  mkdirSync(home, { recursive: true });
  tool('tar', '-xzf', packed, '-C', home, '--strip-components=1', '--no-same-owner', '--touch');
  const addon = `keyring-linux-${process.arch === 'arm' ? 'arm-gnueabihf' : `${process.arch}-gnu`}`;
  for (const name of ['keyring', addon]) {
    const folder = `node_modules/@napi-rs/${name}`;
    if (!existsSync(join(root, folder))) throw new Error(`${folder} is missing. Run: npm ci`);
    cpSync(join(root, folder), join(home, folder), { recursive: true });
  }
  // The Node that the package depends on, not another one that comes first in the user's PATH.
  const command = join(home, 'bin/minime.cjs');
  writeFileSync(command, readFileSync(command, 'utf8').replace(/^#!.*/, '#!/usr/bin/node'));
  mkdirSync(join(tree, 'usr/bin'));
  symlinkSync(relative(join(tree, 'usr/bin'), command), join(tree, 'usr/bin/minime'));
}

function control(architecture: string, kibibytes: number): string {
  const { DEBFULLNAME: name = manifest.author, DEBEMAIL: address } = process.env;
  return `Package: minime
Version: ${manifest.version}
Architecture: ${architecture}
Maintainer: ${address === undefined ? name : `${name} <${address}>`}
Installed-Size: ${kibibytes}
Depends: nodejs (${manifest.engines.node.replace('>=', '>= ')}), libc6, libgcc-s1
Recommends: chromium | chromium-browser | google-chrome-stable | microsoft-edge-stable | brave-browser
Section: admin
Priority: optional
Description: console for high availability and backups of libvirt hosts
 Minime turns standalone libvirt hosts into a cluster that restarts the VMs of
 a failed host, and backs up running VMs. This package is the console for the
 admin's computer. It deploys the hosts over SSH.
`;
}

const read = (path: string): string => readFileSync(join(root, path), 'utf8');

function put(tree: string, path: string, text: string): void {
  mkdirSync(dirname(join(tree, path)), { recursive: true });
  writeFileSync(join(tree, path), text);
}

function tool(program: string, ...words: string[]): string {
  try {
    return execFileSync(program, words, { encoding: 'utf8', stdio: 'pipe' }).trim();
  } catch (error) {
    const missing = error instanceof Error && 'code' in error && error.code === 'ENOENT';
    throw missing ? new Error(`${program} is not installed. Build the package on Debian.`) : error;
  }
}
