import { type ChildProcess, fork } from 'node:child_process';
import type { VmwareAddress } from '../../../../contract/vmware/vmwareAddress.ts';
import type { VmwareHost, VmwareHosts, VmwareLogin } from '../../../ports/vmware.ts';
import { publicKeyOf } from '../ssh/credentials.ts';
import { callOn, forwarding, plainCalls, replicaDiskCalls } from '../wire/forwarding.ts';
import { hostsCommand } from './calls.ts';
import type { Esxi, EsxiOptions } from './esxiHost.ts';
import { HostsProcess } from './hostsProcess.ts';

/** Starts this same program to talk to ESXi hosts. */
export const startHostsProcess = (): ChildProcess =>
  fork(process.argv[1] ?? '', [hostsCommand], {
    serialization: 'advanced',
    cwd: '/',
    // Keeps it small while it parses answer after answer.
    execArgv: [...process.execArgv, '--max-semi-space-size=4', '--max-old-space-size=1024'],
  });

function inThisProcess(address: VmwareAddress, login: VmwareLogin, options: EsxiOptions): Esxi {
  let host: Promise<Esxi> | undefined;
  return {
    ...forwarding(
      [...plainCalls, 'cloneDisk', 'openDisk', 'openFlatDisk', 'createDisk', ...replicaDiskCalls],
      async (name, given) => {
        host ??= import('./esxiHost.ts').then(({ esxiHost }) => esxiHost(address, login, options));
        return await callOn(await host, name, given);
      },
    ),
    close: async () => {
      const open = host;
      host = undefined;
      await open?.then((one) => one.close()).catch(() => undefined);
    },
  };
}

/**
 * Loads each part when it is first used: most hosts look after no ESXi. With `start`, another process does all but read
 * and write disks, and look for signs of life: its death must not make a host seem dead.
 */
export function esxiHosts(options: EsxiOptions, start?: () => ChildProcess): VmwareHosts {
  const { runner, folder } = options;
  const other = start === undefined ? undefined : new HostsProcess(start, folder);
  return {
    open: (address, login): VmwareHost => {
      const here = inThisProcess(address, login, options);
      const there = other?.open(address, login);
      return {
        ...here,
        ...there,
        signsOfLife: async () => (await import('./signsOfLife.ts')).signsOfLife(runner, address),
        close: async () => void (await Promise.all([here.close(), there?.close()])),
      };
    },
    publicKey: publicKeyOf,
    reachesGateway: async () => (await import('./signsOfLife.ts')).reachesGateway(runner),
    fence: async (board, signal) => (await import('./bmc.ts')).fence(runner, board, signal),
    powerStatus: async (board) => (await import('./bmc.ts')).powerStatus(runner, board),
  };
}
