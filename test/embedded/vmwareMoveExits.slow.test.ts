import { describe, expect, it } from 'vitest';
import {
  decisionsFor,
  isInTransit,
  type KvmMove,
  type MovePhase,
  movePhases,
} from '../../src/contract/host-api/kvmMove.ts';
import { uuidOf } from '../../src/embedded/description.ts';
import { register, unregister } from '../../src/embedded/esxi/registry.ts';
import {
  act,
  definedOn,
  moved,
  order,
  prepare,
  protectHosts,
  ready,
  runsOn,
  small,
  untilMove,
  watched,
  web,
} from '../../src/embedded/testing/moveSteps.ts';
import { repository, VmwareSite, vmFolder } from '../../src/embedded/testing/vmwareSite.ts';
import { kvmMoves } from '../../src/host/cluster/vmware-access/settings.ts';

type Way = (site: VmwareSite) => Promise<void>;

const switchUntil =
  (test: (move: KvmMove) => boolean, startFails = false): Way =>
  async (site) => {
    await ready(site);
    if (startFails) site.cluster.host('n2').startFaults.set('web', { kind: 'fails' });
    await order(site, { kind: 'switch' });
    await untilMove(site, test);
  };
const afterFailedStart = (wanted: MovePhase): Way => switchUntil(({ phase }) => phase === wanted, true);
const backUntil =
  (step: string): Way =>
  async (site) => {
    await moved(site);
    await order(site, { kind: 'go-back' });
    await untilMove(site, ({ back }) => back?.step === step);
  };
const cancelled =
  (way: Way): Way =>
  async (site) => {
    await way(site);
    await order(site, { kind: 'cancel' });
  };

const ways: Record<MovePhase, Record<string, Way>> = {
  copying: { 'at first': (site) => order(site, prepare) },
  ready: { waiting: ready },
  switching: {
    'before the shutdown': switchUntil(() => true),
    'after the shutdown': switchUntil(({ offAt }) => offAt !== undefined),
  },
  starting: { claimed: switchUntil(({ claimed }) => claimed === true) },
  moved: { compared: moved },
  stopping: {
    'after a failed start': afterFailedStart('stopping'),
    check: backUntil('check'),
    stop: backUntil('stop'),
    undo: cancelled(backUntil('stop')),
  },
  returning: {
    cancelled: cancelled(switchUntil(({ offAt }) => offAt !== undefined)),
    'after a failed start': afterFailedStart('returning'),
    register: backUntil('register'),
    start: backUntil('start'),
    remove: backUntil('remove'),
  },
  failed: { 'after a failed start': afterFailedStart('failed') },
};

const table = movePhases.flatMap((phase) =>
  Object.entries(ways[phase]).map(([how, way]) => ({ phase, how, way })),
);

// The source, the keeper, the target, and a host that has no part in it.
describe.each(['e1', 'n1', 'n2', 'n3'])('with %s gone for good', (gone) => {
  it.each(table)('a move has an exit from $phase, $how', ({ phase, way }) =>
    VmwareSite.run({ ...small, vms: [web] }, async (site) => {
      await protectHosts(site);
      await way(site);
      if (gone === 'e1') site.esxi.cutPower(gone);
      else site.cluster.kill(gone);
      await watched(site, 240);
      const at = gone === 'n1' ? 'n3' : 'n1';
      if (phase === 'starting' && gone === 'n2') {
        // It may have run there, so only an admin can give that up.
        await order(site, { kind: 'go-back' });
        await watched(site, 90);
      }
      const { moves } = await site.section(at);
      expect(moves.filter(isInTransit)).toEqual([]);
      for (const move of moves) await order(site, { kind: decisionsFor(move).at(-1) }, ['web'], at);
      await watched(site, 10);
      expect((await site.section(at)).moves).toEqual([]);
      expect(runsOn(site)).toHaveLength(1);
    }),
  );
});

it('leaves a VM alone that was restored while its target was dead', () =>
  VmwareSite.run({ ...small, vms: [web] }, async (site) => {
    await switchUntil(({ claimed }) => claimed === true)(site);
    site.cluster.kill('n2');
    await site.wait(90);
    const point = (await site.phase('web', 'starting'))?.point ?? '';
    const to = { kind: 'in-place', folder: vmFolder, start: 'no' } as const;
    await site.work('restore', { folder: repository, vm: uuidOf('web'), point, to });
    site.cluster.powerOn('n2');
    await site.wait(180);
    expect([runsOn(site), definedOn(site), (await site.section()).moves]).toEqual([[], ['n1'], []]);
  }));

describe('a move that release 0.3.0 has left, without an entry in the record of copies', () => {
  const left = (
    phase: MovePhase,
    isOnKvm: boolean,
    test: (site: VmwareSite, vmx: string) => Promise<void>,
  ): Promise<void> =>
    VmwareSite.run(
      {
        vms: [{ ...web, autostart: false, running: false }],
        linux: { vms: isOnKvm ? [{ name: 'web', host: 'n2' }] : [] },
      },
      async (site) => {
        const [old] = site.esxi.registrations('web');
        if (old === undefined) throw new Error('e1 has no VM');
        const point = isOnKvm ? undefined : (await site.backUp('web')).point.name;
        unregister(site.esxi, old);
        await site.wait(10);
        const move: KvmMove = {
          uuid: uuidOf('web'),
          name: 'web',
          from: 'e1',
          vmx: old.vmx,
          to: 'n2',
          folder: vmFolder,
          repository: 'Main',
          phase,
          point,
          since: site.clock.now(),
          offAt: site.clock.now(),
          was: { running: true, autostart: true },
          claimed: phase === 'switching' ? undefined : true,
        };
        await site.outcome(kvmMoves.change(site.host().engine, () => ({ moves: [move] })));
        await test(site, old.vmx);
      },
    );

  it.each([
    ['switching', false, 'n2'],
    ['starting', false, 'n2'],
    ['starting', true, 'n2'],
    ['moved', true, 'n2'],
    ['stopping', true, 'e1'],
    ['stopping', false, 'e1'],
    ['returning', false, 'e1'],
    // An admin has restored it while the move was stuck.
    ['returning', true, 'n2'],
  ] as const)('in %s, defined on KVM: %s, ends on %s', (phase, isOnKvm, host) =>
    left(phase, isOnKvm, async (site) => {
      await watched(site, 120);
      expect(runsOn(site)).toEqual([host]);
      expect(site.esxi.state('e1').vms).toMatchObject(host === 'e1' ? [{ autostart: true }] : []);
      expect((await site.section()).moves.filter(isInTransit)).toEqual([]);
    }),
  );

  it('stays on KVM if its way back is gone', () =>
    left('stopping', true, async (site) => {
      site.esxi.cutPower('e1');
      await watched(site, 180);
      expect([runsOn(site), (await site.section()).moves]).toMatchObject([['n2'], [{ phase: 'moved' }]]);
    }));

  it('does not let the old files start once it is off the list', () =>
    left('moved', true, async (site, vmx) => {
      await order(site, { kind: 'forget' });
      register(site.esxi, site.esxi.host('e1'), vmx);
      expect((await act(site, 'e1', 'start'))?.message).toContain('n2 runs another copy');
    }));
});
