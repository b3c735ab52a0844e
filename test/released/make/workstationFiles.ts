import { cpSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { newVm } from '../../lab/workstation/newVm.ts';
import { inventoryOf, openWorkstation } from '../vmware/workstation.ts';
import { put } from './output.ts';

/** Saves a folder that two hosts of Workstation share. Each has one VM, and neither has the third. */
export async function saveWorkstation(work: string, to: string): Promise<void> {
  const vms = join(work, 'vms');
  const vmx = (name: string): string => join(vms, name, `${name}.vmx`);
  for (const name of ['web', 'db', 'moved']) await newVm(vms, name, { content: Buffer.alloc(0) });
  const a = openWorkstation(work, 'a');
  const b = openWorkstation(work, 'b');
  try {
    for (const host of [a, b]) await host.setUp();
    for (const name of ['db', 'moved']) await a.unregister(vmx(name));
    await b.register(vmx('db'));
    // A host learns its machine ID from the lock of a VM that it runs.
    await a.start(vmx('web'));
    await a.state();
    const lock = `${vmx('web')}.lck`;
    const [machine] = readFileSync(join(lock, readdirSync(lock)[0] ?? ''), 'latin1').split(' ');
    await a.powerOff(vmx('web'));
    put(to, 'shown.json', { machine, a: await inventoryOf(a), b: await inventoryOf(b) });
  } finally {
    for (const host of [a, b]) await host.close();
  }
  cpSync(vms, join(to, 'vms'), { recursive: true });
}
