import { afterEach, describe, expect, it } from 'vitest';
import { vmsToStop } from '../../src/contract/cluster/update.ts';
import { StartedSite } from './startedSite.ts';

describe('updating all hosts in the console', { timeout: 400_000 }, () => {
  let site: StartedSite;
  afterEach(() => site.close());

  const call = (name, input = {}) => site.core.call(name, { clusterId: site.clusterId, ...input });
  const act = (action) => site.core.call('embedded.act', { action: { host: 'embedded-1', ...action } });
  const places = ({ embedded }) => embedded.vms.map(({ name, host, state }) => `${name} ${state} ${host}`);
  const runsOf = ({ hosts }) => hosts.map(({ sections }) => sections.policy?.update);
  /** Waits until all hosts report that this attempt has ended. */
  const ended = (attempt = 1) =>
    site.seen('the update to end', (now) =>
      runsOf(now).every((run) => run?.attempt === attempt && run.state !== 'running')
        ? runsOf(now)[0]
        : undefined,
    );
  const steps = ({ hosts }) => hosts.map(({ step }) => step);
  /** Lists the VMs that the embedded hosts have reported as off since this event. */
  const everOff = (from) =>
    site.core.events
      .slice(from)
      .flatMap(({ name, data }) => (name === 'embedded.changed' ? data.site.vms : []))
      .flatMap(({ name, state }) => (state === 'running' ? [] : name));

  it('updates and reboots each host while all VMs run, and refuses to reboot another meanwhile', async () => {
    site = await StartedSite.open();
    const [before, from] = [await site.snapshot(), site.core.events.length];
    const preview = await call('update.preview');
    expect(preview.hosts.map(({ count, reboot }) => `${count} ${reboot}`)).toEqual(
      Array(3).fill('5 expected'),
    );
    expect(vmsToStop(preview)).toEqual([]);
    await call('update.begin', { mayStop: [] });
    await site.until('the update to run', (now) => runsOf(now).some((run) => run?.state === 'running'));
    await expect(
      call('host.power', { node: 'embedded-3', action: 'reboot', withVms: false }),
    ).rejects.toThrow('while the hosts are being updated');
    await expect(call('update.begin', { mayStop: [] })).rejects.toThrow('Another update');
    expect(await ended()).toMatchObject({
      state: 'done',
      hosts: Array(3).fill({ step: 'done', packages: 5, hasRebooted: true }),
    });
    await site.until('the VMs to be at home', (now) => places(now).join() === places(before).join());
    expect(everOff(from)).toEqual([]);
    expect((await call('update.preview')).hosts.map(({ isSkipped }) => isSkipped)).toEqual([
      true,
      true,
      true,
    ]);
  });

  it('stops at the first host if QEMU is broken, and a console that was closed meanwhile continues', async () => {
    site = await StartedSite.open();
    const from = site.core.events.length;
    await act({ kind: 'offer-updates', offer: 'broken-qemu' });
    await call('update.preview');
    await call('update.begin', { mayStop: [] });
    const run = await ended();
    expect([run.state, ...steps(run)]).toEqual(['stopped', 'proving', 'waiting', 'waiting']);
    expect(run.failure).toMatchObject({
      host: 'embedded-1',
      cause: expect.stringContaining('symbol lookup'),
    });
    const { embedded } = await site.snapshot();
    expect([everOff(from), embedded.vms.filter(({ host }) => host === 'embedded-1')]).toEqual([[], []]);

    await site.restart();
    const { embedded: after } = await site.until(
      'the hosts to be back with the stopped update',
      (now) =>
        runsOf(now).every((each) => each?.state === 'stopped') &&
        now.hosts.every(
          ({ connection, sections }) => connection.state === 'online' && sections.failover?.rejoined,
        ),
    );
    await site.core.call('embedded.act', { action: after.faults[0].undo });
    await call('update.continue', { id: run.id });
    expect(steps(await ended(2))).toEqual(['done', 'done', 'done']);
  });

  it('names a mirror that fails, and touches no further host after a cancellation', async () => {
    site = await StartedSite.open();
    await act({ kind: 'package-fault', fault: 'mirror-fails', isThere: true });
    expect((await call('update.preview')).hosts[0].obstacles).toMatchObject([{ host: 'embedded-1' }]);
    await act({ kind: 'package-fault', fault: 'mirror-fails', isThere: false });
    await call('update.preview');
    await call('update.begin', { mayStop: [] });
    const { id } = await site.seen('the first host to install', (now) =>
      runsOf(now).find((run) => run?.hosts[0].step === 'installing'),
    );
    await call('update.cancel', { id });
    const run = await ended();
    expect([run.state, ...steps(run)]).toEqual(['closed', 'done', 'waiting', 'waiting']);
  });

  it('shuts the VMs of a single host down only with consent, and starts them again', async () => {
    site = await StartedSite.open({ bare: false, hosts: 1 });
    const before = await site.snapshot();
    const mayStop = vmsToStop(await call('update.preview')).map(({ uuid }) => uuid);
    expect(mayStop).toHaveLength(12);
    await expect(call('update.begin', { mayStop: mayStop.slice(1) })).rejects.toThrow('may not be shut down');
    await call('update.begin', { mayStop });
    expect(await ended()).toMatchObject({ state: 'done', hosts: [{ hasRebooted: true }] });
    await site.until('the VMs to run', (now) => places(now).join() === places(before).join());
  });
});
