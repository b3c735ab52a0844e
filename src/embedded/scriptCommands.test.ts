import { expect, it } from 'vitest';
import { exitCodes } from '../host/api/cli/exitCodes.ts';
import { readJournal } from '../host/cluster/history/journal.ts';
import { uuidOf } from './description.ts';
import { ThreeHosts } from './testing/threeHosts.ts';
import { vmcl } from './testing/vmclAsJson.ts';

const changed = { code: exitCodes.done, changed: true };
const unchanged = { code: exitCodes.done, changed: false };
const failed = (code: keyof typeof exitCodes) => ({ code: exitCodes[code], changed: false });
const eventsOf = async (site: ThreeHosts, kind: string) =>
  (await site.outcome(readJournal(site.host('n3')))).events.filter((event) => event.kind === kind);

it('stops, starts and migrates VMs of other hosts, and changes nothing the second time', async () => {
  const site = await ThreeHosts.start();
  const stop = `vm shut-down WEB ${uuidOf('mail').toUpperCase()}`;
  expect(await vmcl(site, 'n3', stop)).toMatchObject(changed);
  expect([site.runsOn('web'), site.runsOn('mail')]).toEqual([undefined, undefined]);
  expect(await vmcl(site, 'n1', stop)).toMatchObject(unchanged);
  expect(await vmcl(site, 'n2', 'vm start web db')).toMatchObject({
    ...changed,
    vms: [
      { name: 'web', host: 'n1', changed: true },
      { name: 'db', changed: false },
    ],
  });
  expect(await vmcl(site, 'n2', 'vm migrate web mail --to N3.example.org')).toMatchObject({
    code: exitCodes.partly,
    changed: true,
    vms: [{ host: 'n3' }, { host: 'n2', problem: { message: expect.stringContaining('does not run') } }],
  });
  expect(site.runsOn('web')).toBe('n3');
  expect(await vmcl(site, 'n1', 'vm migrate web --to n3')).toMatchObject(unchanged);
  expect(await eventsOf(site, 'vm-power')).toContainEqual(
    expect.objectContaining({ text: 'web migrated from n1 to n3.', by: 'anna@n2' }),
  );
  // The maintenance of n1 did not move it, so it stays where the admin has put it.
  expect(await vmcl(site, 'n1', 'maintenance leave')).toMatchObject(unchanged);
  expect(await vmcl(site, 'n1', 'vm force-off web')).toMatchObject(failed('usage'));
  expect(await vmcl(site, 'n1', 'vm force-off web wbe --yes')).toMatchObject(failed('notFound'));
  expect(site.runsOn('web')).toBe('n3');
  expect(await vmcl(site, 'n1', 'vm force-off web --yes')).toMatchObject(changed);
  expect(site.runsOn('web')).toBeUndefined();
});

it('does not call a VM off while a host that may run it is silent', async () => {
  const site = await ThreeHosts.start();
  await vmcl(site, 'n1', 'vm shut-down web');
  site.cluster.host('n2').hypervisorAnswers = false;
  expect(await vmcl(site, 'n2', 'vm shut-down web')).toMatchObject(failed('busy'));
});

it('empties a host, and fills it again right after its boot', async () => {
  const site = await ThreeHosts.start();
  expect(await vmcl(site, 'n3', 'maintenance enter n1')).toMatchObject({ ...changed, vms: [{}, {}] });
  expect([site.runsOn('web'), site.runsOn('db')]).toEqual([
    expect.stringMatching(/n[23]/),
    expect.stringMatching(/n[23]/),
  ]);
  expect(await vmcl(site, 'n1', 'maintenance enter')).toMatchObject(unchanged);
  await vmcl(site, 'n1', 'vm shut-down db');
  site.cluster.kill('n1');
  await site.clock.runUntil(site.clock.elapsed() + 90_000);
  site.cluster.powerOn('n1');
  expect(await vmcl(site, 'n2', 'maintenance leave n1')).toMatchObject({
    ...changed,
    vms: [{ name: 'web' }],
  });
  expect(site.runsOn('web')).toBe('n1');
  expect(await vmcl(site, 'n1', 'maintenance leave')).toMatchObject(unchanged);
});

it('sets the policy by names, and fails a maintenance that leaves a VM on the host', async () => {
  const site = await ThreeHosts.start();
  const rules = { vms: { web: { allowedHosts: ['N1'] } }, groups: [] };
  expect(await vmcl(site, 'n2', 'policy set', { rules })).toMatchObject({ ...changed, revision: 1 });
  expect(await vmcl(site, 'n3', 'policy set', { rules, revision: 0 })).toMatchObject({
    ...unchanged,
    revision: 1,
  });
  expect(await vmcl(site, 'n1', 'policy show')).toMatchObject({
    rules: { vms: { [uuidOf('web')]: { allowedHosts: ['n1'] } } },
  });
  const refusals: [object, keyof typeof exitCodes][] = [
    [{ rules: { vms: {}, groups: [] }, revision: 0 }, 'refused'],
    [{ rule: rules }, 'usage'],
    [{ rules: { vms: { wbe: {} }, groups: [] } }, 'notFound'],
    [{ rules: { vms: { web: { allowedHosts: ['n1'], preferredHosts: ['n2'] } }, groups: [] } }, 'usage'],
  ];
  for (const [policy, code] of refusals)
    expect(await vmcl(site, 'n1', 'policy set', policy)).toMatchObject(failed(code));

  const stays = { name: 'web', host: 'n1', problem: { cause: expect.stringContaining('allowed') } };
  expect(await vmcl(site, 'n1', 'maintenance enter')).toMatchObject({
    code: exitCodes.partly,
    changed: true,
    vms: [{ name: 'db', changed: true }, stays],
  });
  expect(await vmcl(site, 'n2', 'maintenance enter n1')).toMatchObject({ ...failed('partly'), vms: [stays] });
  expect(await eventsOf(site, 'maintenance-begun')).toHaveLength(1);
});

it('sets the rule for a guest that hangs, and removes it again', async () => {
  const site = await ThreeHosts.start();
  for (const vms of [{ [uuidOf('web')]: { whenHung: 'restart' } }, {}]) {
    const rules = { vms, groups: [] };
    expect(await vmcl(site, 'n1', 'policy set', { rules })).toMatchObject(changed);
    expect(await vmcl(site, 'n1', 'policy set', { rules })).toMatchObject(unchanged);
  }
});
