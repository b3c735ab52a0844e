import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { PowerAction } from '../../src/contract/vm/vmPower.ts';
import { isHealthy } from '../support/goodOrder.ts';
import { patienceMs, type Snapshot, StartedSite } from './startedSite.ts';

describe('working with VMs in the console', { timeout: 300_000 }, () => {
  let site: StartedSite;

  beforeEach(async () => {
    site = await StartedSite.open();
  }, patienceMs);
  afterEach(() => site.close());

  const stateOf = ({ embedded }: Snapshot, uuid: string) =>
    embedded?.vms.find((vm) => vm.uuid === uuid)?.state;
  /** The embedded cluster sends its state separately, so it can arrive after a host's answer. */
  const runsOn =
    (uuid: string, wanted: string) =>
    ({ embedded }: Snapshot): boolean =>
      embedded?.vms.find((vm) => vm.uuid === uuid)?.host === wanted;

  it('migrates VMs to the chosen host', async () => {
    const { core, clusterId, seen, until } = site;
    const vm = await seen(
      'a VM',
      ({ embedded }) =>
        embedded?.vms.flatMap(({ uuid, host }) => (host === null ? [] : [{ node: host, uuid }]))[0],
    );
    const vms = [vm];
    const { needs } = await core.call('vm.needs', { clusterId, ...vm });
    expect(needs).toContainEqual({
      ...{ kind: 'network', what: 'bridge vmbr0' },
      onHosts: expect.objectContaining({ 'embedded-2': true }),
    });
    // No target is offered until all hosts have reported their free capacity.
    let to = '';
    const offered = async (): Promise<boolean> => {
      const { targets } = await core.call('vm.targets', { clusterId, vms });
      to = targets.find(({ refused }) => refused.length === 0)?.host ?? '';
      return to !== '';
    };
    await core.until(offered, () => 'a host to migrate it to', patienceMs);
    const { operationId } = await core.call('vm.migrate', { clusterId, vms, to });
    await until('it to end well', ({ operations }) => operations.every(({ id }) => id !== operationId));
    const now = await until('it to run there', runsOn(vm.uuid, to));
    expect(stateOf(now, vm.uuid)).toBe('running');
  });

  it('changes the power of VMs on all hosts at once, and reports each VM that failed', async () => {
    const { core, clusterId, snapshot, until, ended } = site;
    const all = (await snapshot()).embedded?.vms ?? [];
    const vms = ['embedded-1', 'embedded-2', 'embedded-3'].map((node) => ({
      node,
      uuid: all.find(({ host }) => host === node)?.uuid ?? '',
    }));
    const order = (action: PowerAction) => core.call('vm.power', { clusterId, action, vms });
    // A host that has just booted starts no VM for an admin before it knows which ones run elsewhere.
    await until('all hosts to be in good order', (now) => isHealthy(now, 3));

    const { operationId } = await order('shut-down');
    await until('all VMs to be off', (now) => vms.every(({ uuid }) => stateOf(now, uuid) !== 'running'));
    // Successful operations disappear from the list: the list of VMs shows the result.
    await until('the operation to go', ({ operations }) => operations.every(({ id }) => id !== operationId));

    const broken = vms[0]?.uuid ?? '';
    await core.call('embedded.act', { action: { kind: 'vm-starts', vm: broken, how: 'fail' } });
    const { steps, error } = await ended((await order('start')).operationId);
    expect(steps.flatMap((step) => step.error ?? [])).toMatchObject([
      { kind: 'tool-failed', host: 'embedded-1', cause: expect.stringContaining('qemu') },
    ]);
    expect(error?.message).toBe('1 of 3 VMs failed.');
    await until('the others to run', (now) =>
      vms.every(({ uuid }) => (stateOf(now, uuid) === 'running') === (uuid !== broken)),
    );
  });

  it('starts a VM that fitted nowhere in a failover on a chosen host, and shows an acknowledgement to all admins', async () => {
    const { core, clusterId, seen, until } = site;
    const policy = await seen('a policy', ({ hosts }) => hosts[0]?.sections.policy?.policy ?? undefined);
    const cluster = { ...policy.thresholds.cluster, minFreeMemory: 2 ** 40 };
    const thresholds = { ...policy.thresholds, cluster };
    await core.call('policy.set', { clusterId, policy: { ...policy, thresholds } });
    await core.call('embedded.act', { action: { kind: 'kill-host', host: 'embedded-3' } });
    const survivor = ({ hosts }: Snapshot) => hosts.find(({ entry }) => entry.address === 'embedded-1');
    const wiki = ({ hosts }: Snapshot) =>
      hosts
        .filter(({ connection }) => connection.state === 'online')
        .flatMap(({ sections }) => sections.history?.failovers ?? [])
        .filter(({ ended }) => ended !== undefined)
        .flatMap(({ details }) => details?.vms ?? [])
        .find(({ name }) => name === 'wiki');
    const { uuid } = await seen('its failover to end', (now) =>
      wiki(now)?.outcome === 'stays-down' ? wiki(now) : undefined,
    );
    const holder = await seen('who has its quorum disk', ({ hosts }) =>
      hosts.find(
        ({ connection, sections }) =>
          connection.state === 'online' &&
          sections.quorumDisks?.disks.some(({ home }) => home === 'embedded-3'),
      ),
    );
    const at = { clusterId, node: holder.entry.address, uuid };
    const { targets } = await core.call('vm.startTargets', at);
    expect(targets.map(({ host, obstacle }) => [host, obstacle])).toEqual([
      ['embedded-1', undefined],
      ['embedded-2', undefined],
    ]);
    const offered = await core.call('vm.startChoices', { clusterId, vms: [{ node: at.node, uuid }] });
    // The planner keeps to the thresholds, but an admin may choose a host that is beyond them.
    expect(offered.choices.map(({ host, starts }) => [host, starts.length])).toEqual([
      [null, 0],
      ['embedded-1', 1],
      ['embedded-2', 1],
    ]);
    const wanted = { node: at.node, uuid, name: 'wiki', to: 'embedded-2' };
    const { operationId } = await core.call('vm.startOn', { clusterId, vms: [wanted] });
    const { operations } = await until('it to end', (now) =>
      now.operations.every(({ id, endedAt }) => id !== operationId || endedAt !== undefined),
    );
    // Only failed operations stay in the list.
    expect(operations.filter(({ id }) => id === operationId)).toEqual([]);
    await until('it to run there', runsOn(uuid, 'embedded-2'));

    const problem = { problem: 'host-failed||x', title: 'embedded-3 failed', severity: 'error' as const };
    await core.call('problems.acknowledge', { clusterId, problems: [problem] });
    const words = (one: Snapshot) => survivor(one)?.sections.policy?.acknowledged ?? [];
    await until('it to be told', (one) => words(one).some(({ title }) => title === problem.title));
    await core.call('problems.withdraw', { clusterId, problems: [problem.problem] });
    await until('it to count again', (one) => words(one).every(({ title }) => title !== problem.title));
  });
});

describe('rebooting a host from the console', { timeout: 300_000 }, () => {
  let site: StartedSite;

  beforeEach(async () => {
    site = await StartedSite.open();
  }, patienceMs);
  afterEach(() => site.close());

  it('empties the host first, and its VMs run at home again once it is back', async () => {
    const { core, clusterId, snapshot, until, ended } = site;
    const node = 'embedded-2';
    const vmsOn = (now: Snapshot) =>
      (now.embedded?.vms ?? []).filter(({ host, state }) => host === node && state === 'running').length;
    const before = vmsOn(await snapshot());
    const { operationId } = await core.call('host.power', {
      clusterId,
      node,
      action: 'reboot',
      withVms: true,
    });
    // One of its VMs fits on no other host.
    const down = await until(
      'it to go down',
      ({ embedded }) => embedded?.hosts.some(({ name, power }) => name === node && power === 'off') === true,
    );
    const running = (down.embedded?.vms ?? []).filter(({ state }) => state === 'running');
    expect(running.length).toBeGreaterThanOrEqual(Number(down.embedded?.vms.length) - 1);
    expect(await ended(operationId)).toMatchObject({ state: 'done' });
    // The VM that went down with the host may stay where it was started, because there is little room at
    // home.
    const areAllUp = ({ embedded }: Snapshot) => embedded?.vms.every(({ state }) => state === 'running');
    await until('its VMs to be home', (now) => areAllUp(now) === true && vmsOn(now) >= before - 1);
  });

  it('ends when the other hosts have seen it shut down', async () => {
    const { core, clusterId, ended, snapshot } = site;
    const node = 'embedded-2';
    const order = { clusterId, node, action: 'shut-down', withVms: true } as const;
    const { operationId } = await core.call('host.power', order);
    const { state, findings } = await ended(operationId);
    expect({ state, findings }).toMatchObject({
      state: 'done',
      findings: [{ id: 'host-stays-in-maintenance' }],
    });
    const { embedded } = await snapshot();
    expect(embedded?.vms.filter(({ host, state: now }) => host === node && now === 'running')).toEqual([]);
  });
});
