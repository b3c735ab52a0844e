import { copyFile, mkdir, writeFile } from 'node:fs/promises';
import { must, run } from '../command.ts';
import { deviceNodes, exists, type LoopDevice } from '../disks.ts';
import type { Image } from '../image/image.ts';
import { hostDirectory, keptChanges, labUsers, machineName, rootDirectory, sshDirectory } from '../names.ts';
import { hostAddresses, isMountPoint } from '../network.ts';
import type { LabState } from '../state.ts';

export const labKeyPath = (lab: string): string => `${sshDirectory(lab)}/id_ed25519`;
export const knownHostsPath = (lab: string): string => `${sshDirectory(lab)}/known_hosts`;
const hostKeyPath = (lab: string, host: string): string => `${sshDirectory(lab)}/${host}_host_ed25519`;

/** Creates the lab's SSH key and the missing host keys. */
export async function makeKeys(state: LabState): Promise<void> {
  const { name: lab } = state;
  await mkdir(sshDirectory(lab), { recursive: true, mode: 0o700 });
  await makeKey(labKeyPath(lab), `minime-lab-${lab}`);
  for (const host of state.hosts) await makeKey(hostKeyPath(lab, host), host);
  const known = await Promise.all(
    state.hosts.map(async (host) => {
      const { management, heartbeat } = hostAddresses(state.slot, host);
      return `${[management, ...heartbeat].join(',')} ${await publicKey(hostKeyPath(lab, host))}\n`;
    }),
  );
  await writeFile(knownHostsPath(lab), known.join(''));
}

/** `SHA256:…`, as ssh shows it on first contact. */
export async function hostKeyFingerprint(lab: string, host: string): Promise<string> {
  const line = await must(['ssh-keygen', '-l', '-E', 'sha256', '-f', `${hostKeyPath(lab, host)}.pub`]);
  return line.split(' ')[1] ?? '';
}

async function makeKey(path: string, comment: string): Promise<void> {
  if ((await run(['test', '-f', path])).exitCode === 0) return;
  await must(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-C', comment, '-f', path]);
}

async function publicKey(path: string): Promise<string> {
  return (await must(['ssh-keygen', '-y', '-f', path])).trim();
}

/**
 * Mounts a host's root: the shared image with the host's own changes on top. If the host was kept, its earlier changes are
 * between them. A new host first gets its name, machine id and host key. Its changes survive a power cut, as on a
 * disk.
 */
export async function prepareRoot(state: LabState, host: string, image: Image): Promise<void> {
  const { name: lab } = state;
  const directory = hostDirectory(lab, host);
  const root = rootDirectory(lab, host);
  for (const part of ['upper', 'work', 'root']) await mkdir(`${directory}/${part}`, { recursive: true });
  if (!(await isMountPoint(root))) {
    const below = await layersBelow(state, host, image);
    const layers = `lowerdir=${below.join(':')},upperdir=${directory}/upper,workdir=${directory}/work`;
    await must(['mount', '-t', 'overlay', '-o', layers, machineName(lab, host), root], { host });
  }
  await writeFile(`${root}/etc/hostname`, `${host}\n`);
  if ((await run(['test', '-s', `${root}/etc/machine-id`])).exitCode !== 0) {
    await must(['systemd-machine-id-setup', `--root=${root}`], { host });
  }
  for (const suffix of ['', '.pub']) {
    const target = `${root}/etc/ssh/ssh_host_ed25519_key${suffix}`;
    await copyFile(`${hostKeyPath(lab, host)}${suffix}`, target);
  }
  if (state.selfTests !== true) {
    const settings = `${root}/etc/systemd/system.conf.d`;
    await mkdir(settings, { recursive: true });
    await writeFile(`${settings}/manual-tests.conf`, '[Manager]\nDefaultEnvironment=VMCL_SELF_TEST=manual\n');
  }
  const authorized = `${await publicKey(labKeyPath(lab))}\n`;
  for (const user of Object.values(labUsers)) await authorize(root, user, authorized);
}

/** From the top. */
async function layersBelow({ snapshot }: LabState, host: string, image: Image): Promise<string[]> {
  const shared = [image.root, ...image.below];
  if (snapshot === undefined) return shared;
  const kept = keptChanges(snapshot, host);
  // A host that was added later has none.
  return (await exists(kept)) ? [kept, ...shared] : shared;
}

async function authorize(root: string, user: string, keys: string): Promise<void> {
  const home = user === 'root' ? '/root' : `/home/${user}`;
  await must(['install', '-d', '-m', '700', `${root}${home}/.ssh`]);
  await writeFile(`${root}${home}/.ssh/authorized_keys`, keys, { mode: 0o600 });
  await must(['chroot', root, 'chown', '-R', `${user}:${user}`, `${home}/.ssh`]);
}

/** Writes what depends on the other hosts and on this machine: the names of all hosts, and device nodes. */
export async function writeSurroundings(
  state: LabState,
  host: string,
  devices: readonly LoopDevice[],
): Promise<void> {
  const root = rootDirectory(state.name, host);
  const names = state.hosts.map((other) => `${hostAddresses(state.slot, other).management} ${other}`);
  await writeFile(`${root}/etc/hosts`, ['127.0.0.1 localhost', '::1 localhost', ...names, ''].join('\n'));
  await writeFile(`${root}${devicesFile}`, deviceNodes(devices));
}

/** systemd-tmpfiles reads it when the host boots. */
export const devicesFile = '/etc/tmpfiles.d/minime-lab-disks.conf';
