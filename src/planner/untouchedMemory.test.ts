import { expect, it } from 'vitest';
import { refusalText } from '../contract/cluster/planText.ts';
import type { Policy } from '../contract/cluster/policy.ts';
import { untouchedMemory } from '../contract/host-api/survey.ts';
import { placedByHand } from './byHand.ts';
import { fromSurveys } from './fromSurveys.ts';
import { plan } from './plan.ts';
import { GB, policy, vm } from './testing/cluster.ts';

/** Plans a VM of 128 GB for a host with 512 GB. Its `guests` have 128 GB each, and have touched 8 GB. */
function outcome(guests: number, rules: Policy, { isMeasured = true, starting = false } = {}): string {
  const running = Array.from({ length: guests }, (_, index) => ({
    uuid: `guest-${index}`,
    name: `guest-${index}`,
    memory: 128 * GB,
    vcpus: 1,
    starting,
  }));
  const { hosts, vms } = fromSurveys([
    {
      host: 'n2',
      memoryTotal: 512 * GB,
      memoryFree: (508 - 8 * guests) * GB,
      memoryUntouched: untouchedMemory(running, () => (isMeasured ? 8 * GB : undefined)),
      cores: 64,
      cpuPercent: 1,
      running,
    },
  ]);
  const [made] = plan({
    hosts,
    vms: [...vms, vm('new', 128, { host: null })],
    policy: rules,
    failed: [],
  }).vms;
  return made?.outcome === 'start' ? 'starts' : (made?.refused.map(refusalText).join() ?? '');
}

const strict = policy(['new']);
const allowing = (overcommitPercent: number): Policy => ({
  ...strict,
  thresholds: { ...strict.thresholds, overcommitPercent },
});

it('reserves the memory that running guests have not touched yet', () => {
  expect(outcome(2, strict)).toBe('starts');
  expect(outcome(3, strict)).toBe(
    'n2: 4 GiB too little memory (2 GiB must stay free), since its running VMs may still take 360 GiB more than overcommitment allows',
  );
});

it('estimates that memory for a host that does not report it', () => {
  expect(outcome(2, strict, { isMeasured: false })).toBe('starts');
  expect(outcome(3, strict, { isMeasured: false })).toContain('may still take 356 GiB');
});

it('counts a VM that is starting only once', () => {
  for (const isMeasured of [true, false])
    expect(outcome(2, strict, { isMeasured, starting: true })).toBe('starts');
});

it('overcommits as far as the policy allows, or if an admin has chosen the host', () => {
  expect(outcome(3, allowing(25))).toBe('starts');
  expect(outcome(4, allowing(25))).toContain('may still take 352 GiB');
  expect(outcome(4, placedByHand(strict, ['uuid-new'], 'n2'))).toBe('starts');
});
