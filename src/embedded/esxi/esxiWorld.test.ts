import { describe, expect, it } from 'vitest';
import { MinimeError } from '../../contract/errors.ts';
import { ownPrefix } from '../../contract/vmware/vmwareAddress.ts';
import { type VmwareVm, vmwareStateSchema } from '../../contract/vmware/vmwareState.ts';
import type { VmwareHost } from '../../host/ports/vmware.ts';
import { MiB } from '../../util/units.ts';
import { editVmx, parseVmx } from '../../vmware/vmx.ts';
import { uuidOf } from '../description.ts';
import { VirtualClock } from '../testing/virtualClock.ts';
import { sleepOn } from '../time/worldClock.ts';
import { noteIn } from '../world/guestDisks.ts';
import { Life } from '../world/life.ts';
import type { EsxiDescription } from './description.ts';
import { EsxiWorld } from './esxiWorld.ts';

const login = { clusterId: 'abc', clusterKey: Buffer.alloc(32) };
const ownName = `${ownPrefix(login.clusterId)}1`;
const unwatched = { signal: new AbortController().signal, onShare: () => undefined };

/** The hosts a and b share a datastore, and web runs on a. */
class Pair {
  readonly clock = new VirtualClock();
  readonly world = new EsxiWorld({ clock: this.clock });
  readonly life = new Life();
  readonly port = this.world.portFor({ host: 'n1', life: this.life, isConnected: () => true });
  readonly a: VmwareHost;
  readonly b: VmwareHost;
  readonly web: VmwareVm;
  readonly own: string;

  constructor(type: 'vmfs' | 'nfs' | 'nfs41', vm: Partial<NonNullable<EsxiDescription['vms']>[number]>) {
    this.world.add({
      hosts: [{ name: 'a' }, { name: 'b' }],
      datastores: [{ name: 'shared', type }],
      vms: [{ name: 'web', host: 'a', ...vm }],
    });
    this.a = this.port.open(this.world.addressOf('a'), login);
    this.b = this.port.open(this.world.addressOf('b'), login);
    this.web = this.vmOn('a');
    this.own = `${this.world.datastore('shared').path}/${ownName}`;
  }

  vmOn(host: string): VmwareVm {
    return first(this.world.state(host).vms);
  }

  wait(seconds: number): Promise<void> {
    return sleepOn(this.clock, seconds * 1000);
  }

  async setting(key: string): Promise<string | undefined> {
    return parseVmx(await this.a.readFile(this.web.vmx, MiB)).get(key);
  }

  async takeOver(): Promise<void> {
    await this.b.start(await this.b.register(this.web.vmx));
  }
}

function first<T>(list: readonly T[]): T {
  if (list[0] === undefined) throw new Error('the list is empty');
  return list[0];
}

const kindOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'done',
    (error: unknown) => (error instanceof MinimeError ? error.kind : String(error)),
  );

async function withPair(
  test: (pair: Pair) => Promise<void>,
  vm: ConstructorParameters<typeof Pair>[1] = {},
  type: ConstructorParameters<typeof Pair>[0] = 'vmfs',
): Promise<void> {
  const pair = new Pair(type, vm);
  pair.world.switches.lockedVmxIsInvalid = false;
  let hasEnded = false;
  const ended = test(pair).finally(() => {
    hasEnded = true;
  });
  ended.catch(() => undefined);
  await pair.clock.runUntil(3_600_000, () => hasEnded);
  if (!hasEnded) throw new Error('the test waits for ever');
  await ended;
}

describe('the state of an embedded ESXi host', () => {
  it('comes from the .vmx, and is the same object until something changes', () =>
    withPair(
      async ({ a, web, clock }) => {
        const state = await a.state();
        expect(vmwareStateSchema.parse(state)).toEqual(state);
        expect(web).toMatchObject({ name: 'a/"b" $(c)', uuid: uuidOf('a/"b" $(c)'), memory: 2048 * MiB });
        await sleepOn(clock, 600_000);
        expect(await a.state()).toBe(state);
        await a.setAutostart(web.id, true);
        expect(first((await a.state()).vms).autostart).toBe(true);
      },
      { name: 'a/"b" $(c)', memory: 2 },
    ));

  it.each([
    [{ connected: false }, 'unreachable', 'unreachable', false],
    [{ hiddenFrom: ['n1'] }, 'unreachable', 'unreachable', false],
    [{ hiddenFrom: ['n2'] }, 'done', 'done', true],
    [{ hostdHangs: true }, 'timeout', 'timeout', true],
    [{ sshOn: false }, 'done', 'unreachable', false],
    [{ hostKey: 'ssh-rsa AAAA' }, 'done', 'host-key-changed', true],
    [{ hasKey: false }, 'done', 'auth-failed', true],
    [{ hasAccount: false }, 'auth-failed', 'auth-failed', true],
  ])('with %j: asking is %s, changing %s', (traits, asking, changing, ssh) =>
    withPair(async ({ world, a, web }) => {
      world.set('a', traits);
      expect([await kindOf(a.state()), await kindOf(a.setAutostart(web.id, true))]).toEqual([
        asking,
        changing,
      ]);
      expect((await a.signsOfLife()).ssh).toBe(ssh);
    }),
  );

  it.each([{ hostdHangs: true }, { lostAnswers: 1 }])('shows a change that timed out with %j', (traits) =>
    withPair(async (pair) => {
      pair.world.set('a', traits);
      expect(await kindOf(pair.a.powerOff(pair.web.id))).toBe('timeout');
      pair.world.set('a', { hostdHangs: false });
      await pair.wait(2);
      expect(pair.world.runsOn('web')).toEqual([]);
    }),
  );

  it('tells a clean shutdown, which needs Tools, from a power cut', () =>
    withPair(async (pair) => {
      const { a, web, world } = pair;
      await a.shutdown(web.id);
      expect(world.runsOn('web')).toEqual(['a']);
      await pair.wait(11);
      expect([world.runsOn('web'), await pair.setting('cleanShutdown')]).toEqual([[], 'TRUE']);
      await a.start(web.id);
      expect(await kindOf(a.shutdown(web.id))).toBe('unsupported');
      await pair.port.fence(world.boardOf('a'), unwatched.signal);
      expect(await pair.port.powerStatus(world.boardOf('a'))).toBe('off');
      world.powerOn('a', 0);
      await pair.wait(1);
      expect([world.runsOn('web'), await pair.setting('cleanShutdown')]).toEqual([[], 'FALSE']);
    }));
});

describe('the locks of embedded ESXi hosts', () => {
  it.each([
    ['vmfs', 16],
    ['nfs', 70],
    ['nfs41', 90],
  ] as const)('on %s delay the start after a power cut by %i s', (type, seconds) =>
    withPair(
      async (pair) => {
        const { world, web } = pair;
        world.cutPower('a');
        await pair.takeOver();
        expect(world.record.starts.at(-1)?.at).toBeGreaterThanOrEqual(seconds * 1000);
        expect(world.record.starts.at(-1)?.at).toBeLessThan((seconds + 6) * 1000);
        expect(pair.vmOn('b')).toMatchObject({ power: 'on', uuid: web.uuid });
      },
      {},
      type,
    ),
  );

  it('can outlast the time limit of a start, which then waits at its question', () =>
    withPair(
      async (pair) => {
        pair.world.switches.slowNfsLocks = true;
        pair.world.cutPower('a');
        expect(await kindOf(pair.takeOver())).toBe('timeout');
        await pair.wait(300);
        expect(pair.vmOn('b').question?.kind).toBe('msg.uuid.altered');
        await pair.b.start(pair.vmOn('b').id);
        expect(pair.world.runsOn('web')).toEqual(['b']);
      },
      {},
      'nfs',
    ));

  it('hold while their host is only cut off', () =>
    withPair(async (pair) => {
      pair.world.set('a', { connected: false });
      expect(await kindOf(pair.takeOver())).toBe('busy');
      expect(await kindOf(pair.b.register(pair.web.vmx))).toBe('conflict');
      expect(pair.world.runsOn('web')).toEqual(['a']);
    }));

  it('do not protect a multi-writer disk', () =>
    withPair(
      async (pair) => {
        await pair.takeOver();
        expect(pair.world.record.twoWriters).toMatchObject([{ hosts: ['a', 'b'] }]);
      },
      { settings: { 'scsi0:0.sharing': 'multi-writer' } },
    ));

  it('can make a VM invalid until they have lapsed and it is read again', () =>
    withPair(async (pair) => {
      pair.world.switches.lockedVmxIsInvalid = true;
      pair.world.cutPower('a');
      const id = await pair.b.register(pair.web.vmx);
      expect(await kindOf(pair.b.start(id))).toBe('busy');
      await pair.wait(20);
      expect(pair.vmOn('b').valid).toBe(false);
      expect(await kindOf(pair.b.start(id))).toBe('done');
    }));

  it('leave a copy without storage in memory, which asks when the storage is back', () =>
    withPair(async (pair) => {
      const { world } = pair;
      world.setStorage('a', false);
      await pair.takeOver();
      expect(world.runsOn('web')).toEqual(['a', 'b']);
      world.setStorage('a', true);
      const { question } = pair.vmOn('a');
      expect(question?.kind).toBe('msg.hbacommon.locklost');
      await pair.a.answer(pair.web.id, question?.id ?? '', '0');
      expect([world.runsOn('web'), world.record.twoWriters]).toEqual([['b'], []]);
      expect(await kindOf(pair.a.start(pair.web.id))).toBe('busy');
    }));

  it('stop the autostart of a host that returns only while the VM runs elsewhere', () =>
    withPair(
      async (pair) => {
        const { world } = pair;
        world.switches.asksIfMoved = false;
        const reboot = (): Promise<void> => {
          world.cutPower('a');
          world.powerOn('a');
          return pair.wait(150);
        };
        world.cutPower('a');
        await pair.takeOver();
        await reboot();
        expect(world.runsOn('web')).toEqual(['b']);
        world.shutDownVm('web');
        await reboot();
        expect(world.record.starts.map(({ host, by }) => `${host} ${by}`)).toEqual([
          'a admin',
          'b port',
          'a autostart',
        ]);
      },
      { autostart: true },
    ));

  it('are taken for a caller that dies, but nobody answers the question', () =>
    withPair(async (pair) => {
      let hasSettled = false;
      pair.world.cutPower('a');
      void kindOf(pair.takeOver()).then(() => {
        hasSettled = true;
      });
      await pair.wait(5);
      pair.life.end();
      await pair.wait(600);
      expect([hasSettled, pair.vmOn('b').question?.kind]).toEqual([false, 'msg.uuid.altered']);
    }));
});

describe('the disks of embedded ESXi hosts', () => {
  it('are frozen by a snapshot, and merged when it is removed', () =>
    withPair(async (pair) => {
      const { a, web, world } = pair;
      await pair.wait(8);
      const { id, disks } = await a.snapshot(web.id, ownName, true);
      expect(await pair.setting('scsi0:0.fileName')).toBe('web-000001.vmdk');
      expect(await kindOf(a.openDisk(web.id, first(pair.vmOn('a').disks).file))).toBe('busy');
      expect(await kindOf(a.openFlatDisk(first(disks).file))).toBe('busy');
      await pair.wait(20);
      const reader = await a.openDisk(web.id, first(disks).file);
      expect(noteIn(await reader.read(0, 200))?.count).toBe(5);
      await reader.close();
      await a.removeSnapshot(web.id, id);
      expect(pair.vmOn('a').snapshots).toHaveLength(1);
      await pair.wait(4);
      expect(pair.vmOn('a')).toMatchObject({ snapshots: [], needsConsolidation: false, disks: web.disks });
      expect(noteIn(world.diskOf('web').read(0, 200))?.count).toBe(Math.floor(pair.clock.elapsed() / 2000));
      expect(await a.list(web.vmx.replace('/web.vmx', ''))).toHaveLength(4);
    }));

  it.each(['start', 'reload', 'unregister', 'enableTracking', 'snapshot'])(
    'make %s wait while they are merged',
    (call) =>
      withPair(async ({ a, web }) => {
        const { id } = await a.snapshot(web.id, ownName, false);
        await a.powerOff(web.id);
        await a.removeSnapshot(web.id, id);
        expect(await kindOf(a[call](web.id, ownName, false))).toBe('done');
      }),
  );

  it('keep their delta if a reader is open during the removal', () =>
    withPair(async (pair) => {
      const { id, disks } = await pair.a.snapshot(pair.web.id, ownName, false);
      await pair.a.openDisk(pair.web.id, first(disks).file);
      await pair.a.removeSnapshot(pair.web.id, id);
      await pair.wait(4);
      expect(pair.vmOn('a')).toMatchObject({ snapshots: [], needsConsolidation: true });
    }));

  it('track their changes, unless tracking lies or a hard stop resets it', () =>
    withPair(async (pair) => {
      const { a, web, world } = pair;
      const { changeId = '' } = first((await a.snapshot(web.id, 'one', false)).disks);
      const changes = async (): Promise<number[]> => {
        const { id, disks } = await a.snapshot(web.id, 'next', false);
        return (await a.changedAreas(web.id, id, first(disks), changeId)).map(({ start }) => start / MiB);
      };
      world.diskOf('web').write(40 * MiB, Buffer.from('seen'));
      expect(await changes()).toEqual([0, 2, 40]);
      world.setTrackingLies('web', true);
      world.diskOf('web').write(50 * MiB, Buffer.from('missed'));
      expect(await changes()).toEqual([0, 2, 40]);
      await a.powerOff(web.id);
      await a.start(web.id);
      expect(await kindOf(changes())).toBe('unsupported');
    }));

  it('are tracked under the free licence only after an edit while the VM is off, and a reload', () =>
    withPair(
      async (pair) => {
        const { a, web, world } = pair;
        world.set('a', { freeLicence: true });
        expect(await kindOf(a.enableTracking(web.id))).toBe('not-permitted');
        const edit = async (): Promise<void> => {
          const changes = { ctkEnabled: 'TRUE', 'scsi0:0.ctkEnabled': 'TRUE' };
          await a.writeFile(web.vmx, Buffer.from(editVmx(await a.readFile(web.vmx, MiB), changes)));
        };
        await edit();
        await a.powerOff(web.id);
        expect(await pair.setting('ctkEnabled')).toBeUndefined();
        await edit();
        await a.reload(web.id);
        await a.start(web.id);
        expect(first((await a.snapshot(web.id, 's', false)).disks).changeId).toBeDefined();
      },
      { tracking: false },
    ));

  it('are cloned with their chain, and a clone that fills the datastore halts the VM', () =>
    withPair(async (pair) => {
      const { a, web, world, own } = pair;
      world.diskOf('web').write(40 * MiB, Buffer.from('base'));
      world.snapshot('web', 'by the admin');
      const { file } = first((await a.snapshot(web.id, 's', false)).disks);
      await a.makeFolder(own);
      await a.cloneDisk(file, `${own}/one.vmdk`, unwatched);
      expect(String(await (await a.openFlatDisk(`${own}/one.vmdk`)).read(40 * MiB, 4))).toBe('base');
      world.setFree('shared', 10 * MiB);
      expect(await kindOf(a.cloneDisk(file, `${own}/two.vmdk`, unwatched))).toBe('storage');
      expect(world.record.outOfSpace).toEqual(['web']);
      await a.removeOwnFolder(own);
      expect(first((await a.state()).datastores).free).toBeGreaterThan(64 * MiB);
    }));

  it("that were an admin's are recorded if they are removed", () =>
    withPair(async ({ a, web, world, own }) => {
      const folder = web.vmx.replace('/web.vmx', '');
      expect(await kindOf(a.removeOwnFolder(folder))).toBe('not-permitted');
      await a.powerOff(web.id);
      await a.renameFolder(folder, own);
      await a.removeOwnFolder(own);
      expect(world.record.lost).toContain(`${own}/web.vmdk`);
    }));

  it('that begin with a boot sector get no writes', () =>
    withPair(
      async (pair) => {
        const { a, web, world, own } = pair;
        await a.makeFolder(own);
        const writer = await a.createDisk(`${own}/web.vmdk`, MiB);
        await writer.write(510, Buffer.from([0x55, 0xaa]));
        await writer.close();
        await a.writeFile(
          `${own}/p.vmx`,
          Buffer.from(editVmx(await a.readFile(web.vmx, MiB), { displayName: 'p' })),
        );
        await a.start(await a.register(`${own}/p.vmx`));
        await pair.wait(60);
        expect(world.diskOf('p').read(0, MiB).toString('latin1').replaceAll('\0', '')).toBe('U\xaa');
      },
      { running: false },
    ));
});
