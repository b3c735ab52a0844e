import { MinimeError } from '../../../src/contract/errors.ts';
import { findManager, linuxPackages } from '../../../src/provision/packages/linuxPackages.ts';
import type { Packages } from '../../../src/provision/packages/packages.ts';
import type { PackageTools } from '../../../src/provision/packages/tools.ts';
import type { RemoteHost } from '../ssh/remoteHost.ts';
import { type Client, clientsIn } from './witnessGuard.ts';

/** The witness has no host program, so the console runs its tools. */
export interface WitnessMachine {
  address: string;
  packages: Packages;
  bootId(): Promise<string>;
  /** Lists the hosts that it votes for, and the names of its processes. */
  work(): Promise<{ clients: Client[]; processes: string[] }>;
}

const folder = '/run/minime-update';

/** `remote` is called for each command, since a reboot ends the connection. It throws `unreachable` meanwhile. */
export async function witnessMachine(
  address: string,
  remote: () => RemoteHost,
  signal: AbortSignal,
): Promise<WitnessMachine> {
  const runner: PackageTools['runner'] = {
    run: async (argv, options) => await remote().exec(argv, { ...options, asRoot: true, signal }),
    must: async (argv, options) => (await remote().run(argv, { ...options, asRoot: true, signal })).stdout,
  };
  const numbersOf = async (argv: string[], pattern: RegExp): Promise<number[]> => {
    const numbers = pattern.exec(await runner.must(argv))?.slice(1);
    if (numbers !== undefined) return numbers.map(Number);
    throw new MinimeError({
      kind: 'tool-failed',
      host: address,
      message: `The output of "${argv.join(' ')}" on ${address} cannot be read.`,
      remedy: 'Update this machine by hand, while both hosts are up.',
    });
  };
  const machine: PackageTools['machine'] = {
    async identity() {
      const [seconds = 0] = await numbersOf(['cat', '/proc/stat'], /^btime (\d+)$/m);
      return { hostname: address, bootedAt: seconds * 1000 };
    },
    async space(path) {
      const [blocks = 0, size = 0] = await numbersOf(['stat', '-f', '-c', '%a %S', path], /^(\d+) (\d+)$/m);
      return { free: blocks * size };
    },
  };
  const files: PackageTools['files'] = {
    read: async (path) => (await remote().readFile(path, { signal }))?.toString(),
    async write(path, text) {
      await runner.must(['mkdir', '-p', '-m', '700', folder]);
      await remote().writeFile(path, text, { mode: '0600', signal });
    },
    remove: async (path) => void (await runner.must(['rm', '-f', '--', path])),
  };
  return {
    address,
    packages: linuxPackages(await findManager(runner), { runner, machine, files, folder }),
    bootId: async () => (await runner.must(['cat', '/proc/sys/kernel/random/boot_id'])).trim(),
    async work() {
      // A process may end between the listing and the read.
      const processes = (await runner.run(['sh', '-c', 'cat /proc/[0-9]*/comm'])).stdout.split('\n');
      const listing = processes.includes('corosync-qnetd')
        ? await runner.must(['corosync-qnetd-tool', '-l'])
        : '';
      return { clients: clientsIn(listing), processes };
    },
  };
}
