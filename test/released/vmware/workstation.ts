import { spawn } from 'node:child_process';
import { mkdirSync, symlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Channels } from '../../../src/host/adapters/vmware/workstation/remote.ts';
import {
  type WorkstationHost,
  workstationHost,
} from '../../../src/host/adapters/vmware/workstation/workstationHost.ts';
import { vmrunSource } from '../../lab/workstation/newVm.ts';

const login = { clusterId: 'c0ffee', clusterKey: Buffer.alloc(32) };

/** A machine with the simulated `vmrun` and the VMs in `ROOT/vms`. A local shell stands for SSH. */
export function openWorkstation(root: string, name: string): WorkstationHost {
  const home = join(root, name);
  mkdirSync(home, { recursive: true });
  for (const tool of ['vmrun', 'vmware']) symlinkSync(vmrunSource, join(home, tool));
  const env = { PATH: `${home}:/usr/bin`, VMRUN_MACHINE: `released-${name}` };
  const open = async ({ command }: { command: string }) => {
    const child = spawn('/bin/sh', ['-c', command], { cwd: home, env });
    child.stdin.on('error', () => undefined);
    const ended = new Promise((resolve) => child.once('close', (code) => resolve({ code, said: '' })));
    return { process: child, ended, stop: () => child.kill() };
  };
  const workstation = { user: 'root', folders: [join(root, 'vms')] };
  const address = { name, address: `${name}.invalid`, sshPort: 22, apiPort: 443, hostKey: '', workstation };
  return workstationHost(address, login, { name, open, close: () => undefined } as Channels);
}

/** What it concludes from the marks. */
export async function inventoryOf(host: WorkstationHost): Promise<object> {
  const { datastores, vms } = await host.state();
  return { datastores: datastores.length, vms: vms.map(({ vmx }) => basename(vmx)) };
}
