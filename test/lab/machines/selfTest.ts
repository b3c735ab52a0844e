import assert from 'node:assert/strict';
import { toErrorInfo } from '../../../src/contract/errors.ts';
import { reportText, verdictOf } from '../../../src/contract/host-api/selfTest.ts';
import type { HostName } from './hardware.ts';
import { until } from './progress.ts';
import type { Site } from './site.ts';

/** Runs the first self-test of a host, and returns its report. */
export async function passSelfTest(site: Site, host: HostName) {
  const hostId = site.console.hostIds.get(host) ?? '';
  // The agent may still be looking at its VMs.
  await until('the self-test has begun', () =>
    site.console.call('hosts.selfTest', { hostId, action: 'start' }).then(
      () => true,
      (error: unknown) => (toErrorInfo(error).kind === 'busy' ? false : Promise.reject(error)),
    ),
  );
  const report = await site.untilHost(
    host,
    'the self-test has ended',
    ({ system }) => system?.selfTest?.report,
  );
  assert.equal(verdictOf(report), 'passed', reportText(report));
  return report;
}
