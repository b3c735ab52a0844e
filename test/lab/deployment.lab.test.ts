import { afterAll, beforeAll, describe } from 'vitest';
import { deployingTests } from './deployment/deploying.ts';
import { membershipTests } from './deployment/membership.ts';
import { preflightTests } from './deployment/preflights.ts';
import { runningTests } from './deployment/running.ts';
import { DeploymentSite, three } from './deployment/site.ts';

/** Real packages, Corosync, Pacemaker and SBD on real hosts, from bare hosts back to bare hosts. */
describe('deployment', () => {
  let opened: DeploymentSite | undefined;
  const site = (): DeploymentSite => {
    if (opened === undefined) throw new Error('it is opened before the tests');
    return opened;
  };

  beforeAll(async () => {
    opened = await DeploymentSite.open({ name: process.env.MINIME_LAB ?? 'depl', hosts: three.length });
  });
  afterAll(() => opened?.close());

  preflightTests(site);
  deployingTests(site);
  runningTests(site);
  membershipTests(site);
});
