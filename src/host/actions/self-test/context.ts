import type { VmAbilities } from '../../../contract/host-api/selfTest.ts';
import type { Host } from '../../host.ts';
import type { Runner } from '../../ports/runner.ts';
import type { SelfTests, TestVm } from '../../ports/selfTests.ts';

export interface TestContext {
  /** Its hypervisor sees `vm`, and no other. */
  host: Host;
  runner: Runner;
  tests: SelfTests;
  /** Node name of this host. */
  self: string;
  vm: TestVm;
  /** Found out only once. */
  abilities: () => Promise<VmAbilities>;
  signal: AbortSignal;
}
