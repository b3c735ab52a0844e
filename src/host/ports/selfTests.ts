import { createHash } from 'node:crypto';
import type { VmAbilities } from '../../contract/host-api/selfTest.ts';

export interface TestVm {
  name: string;
  uuid: string;
}

/** Followed by the same twelve hex digits. The UUID begins with "minime" in ASCII. */
export const selfTestPrefix: TestVm = { name: 'minime-self-test-', uuid: '6d696e69-6d65-4000-8001-' };

export const testDiskBytes = 16 * 2 ** 20;

const testVmWith = (id: string): TestVm => ({
  name: selfTestPrefix.name + id,
  uuid: selfTestPrefix.uuid + id,
});

/** Each host has its own, since all test themselves at once after a deployment, and migrate them to each other. */
export const testVmOf = (node: string): TestVm =>
  testVmWith(createHash('sha256').update(node).digest('hex').slice(0, 12));

/** The test VM that has this name, or this file of libvirt. */
export function testVmNamed(name: string): TestVm | undefined {
  const id = new RegExp(`^${selfTestPrefix.name}([0-9a-f]{12})(\\.xml(\\.new)?)?$`).exec(name)?.[1];
  return id === undefined ? undefined : testVmWith(id);
}

/** What other processes need around `vmcl self-test`. */
export interface SelfTests {
  /** False if an admin wants only the tests that they start. */
  isAutomatic: boolean;
  /** Changes with each set-up, and each update of libvirt, QEMU or this program. Starts no tool. */
  fingerprint(): Promise<string>;
  /** Runs `vmcl self-test` as a process of its own. Resolves when that has ended. */
  run(): Promise<void>;
  abilities(): Promise<VmAbilities>;
  /** The test VMs, of any host, of which something is here. `since`: Unix milliseconds. Starts no tool. */
  present(): Promise<(TestVm & { since: number })[]>;
  /** Turns it off, and deletes all of it. Safe to repeat. */
  remove(vm: TestVm): Promise<void>;
}
