import { expect } from 'vitest';
import { toErrorInfo } from '../../src/contract/errors.ts';
import type { VmwareVm } from '../../src/contract/vmware/vmwareState.ts';
import type { unsureOfBehaviour } from '../../src/embedded/esxi/unsure.ts';
import { writeIdentity } from '../../src/host/backup/restore/vmware/restoredIdentity.ts';
import type { VmwareHost } from '../../src/host/ports/vmware.ts';
import { MiB } from '../../src/util/units.ts';
import { ddbUuid } from '../../src/vmware/diskIdentity.ts';
import { editVmx, isOn, parseVmx } from '../../src/vmware/vmx.ts';

/** Two simulated hosts that share a VMFS datastore. The functions act on `one`, behind the back of the port. */
export interface SimulatedPair {
  one: VmwareHost;
  two: VmwareHost;
  facts: typeof unsureOfBehaviour;
  /** See `ownPrefix`. */
  prefix: string;
  /** It runs. */
  addVm(
    name: string,
    options: { tools?: boolean; autostart?: boolean; settings?: Record<string, string> },
  ): Promise<unknown>;
  set(traits: {
    failsToSave?: boolean;
    freeLicence?: boolean;
    version?: '7.0.3';
    vcenter?: string;
  }): Promise<void>;
  /** Cuts its power, and resolves once it answers again. */
  powerCycle(): Promise<void>;
  setStorage(accessible: boolean): Promise<void>;
  until(test: () => Promise<boolean>): Promise<unknown>;
}

const kindOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'done',
    (error: unknown) => toErrorInfo(error).kind,
  );

const now = async (host: VmwareHost, { vmx }: VmwareVm): Promise<VmwareVm | undefined> =>
  (await host.state()).vms.find((vm) => vm.vmx === vmx);

async function added(
  pair: SimulatedPair,
  name: string,
  options: Parameters<SimulatedPair['addVm']>[1] = {},
): Promise<VmwareVm> {
  await pair.addVm(name, options);
  const vm = (await pair.one.state()).vms.find((each) => each.name === name);
  if (vm === undefined) throw new Error(`${name} is not listed`);
  return vm;
}

/** What the port does on both simulated ESXi hosts: the embedded one, and the lab's behind the real adapter. */
export const esxiConformance: Record<string, (pair: SimulatedPair) => Promise<void>> = {
  async 'changes outlast a power cut, unless their save has failed'(pair) {
    const { one, facts } = pair;
    const saved = await added(pair, 'saved');
    const unsaved = await added(pair, 'unsaved');
    const held = await added(pair, 'held', { autostart: true });
    for (const { id } of [saved, unsaved]) await one.powerOff(id);
    await one.setAutostart(held.id, false);
    await pair.powerCycle();
    expect(await now(one, held)).toMatchObject({ autostart: false, power: 'off' });
    await one.unregister(saved.id);
    await pair.set({ failsToSave: true });
    expect(await kindOf(one.unregister(unsaved.id))).toBe('tool-failed');
    await pair.powerCycle();
    expect(await now(one, saved)).toBeUndefined();
    expect((await now(one, unsaved)) !== undefined).toBe(facts.losesUnsavedSettings);
    await pair.set({ failsToSave: false });
    await one.register(saved.vmx);
    await one.saveSettings();
    await pair.powerCycle();
    expect(await now(one, saved)).toBeDefined();
  },

  async 'an autostart entry stays whole, and can be set on another host'(pair) {
    const { one, two } = pair;
    await added(pair, 'first', { autostart: true });
    const vm = await added(pair, 'second');
    const entry = {
      startOrder: 2,
      startDelay: -1,
      stopAction: 'guestShutdown',
      stopDelay: 600,
      waitForHeartbeat: 'yes',
    };
    await one.setAutostart(vm.id, true, entry);
    for (const autostart of [false, true]) {
      await one.setAutostart(vm.id, autostart);
      expect(await now(one, vm)).toMatchObject({ autostart, autostartEntry: entry });
    }
    await one.powerOff(vm.id);
    await one.unregister(vm.id);
    const id = await two.register(vm.vmx);
    await two.setAutostart(id, true, entry);
    expect(await now(two, vm)).toMatchObject({
      autostart: true,
      autostartEntry: { ...entry, startOrder: 1 },
    });
    await two.setAutostart(id, false, { ...entry, stopAction: 'none' });
    expect((await now(two, vm))?.autostartEntry).toBeUndefined();
  },

  async 'locks hold until their host loses the storage, and the VM keeps its UUID'(pair) {
    const { one, two, facts } = pair;
    const vm = await added(pair, 'locked');
    expect([await kindOf(one.register(vm.vmx)), await kindOf(one.unregister(vm.id))]).toEqual([
      'conflict',
      'conflict',
    ]);
    const id = await two.register(vm.vmx);
    expect((await now(two, vm))?.valid).toBe(!facts.lockedVmxIsInvalid);
    expect(await kindOf(two.readFile(vm.vmx, MiB))).toBe(facts.lockedVmxIsInvalid ? 'busy' : 'done');
    expect(await kindOf(two.start(id))).toBe('busy');
    await pair.setStorage(false);
    await pair.until(async () => (await kindOf(two.reload(id).then(() => two.start(id)))) === 'done');
    expect(await now(two, vm)).toMatchObject({ uuid: vm.uuid, power: 'on' });
    await pair.setStorage(true);
    expect((await now(one, vm))?.question?.kind).toBe(
      facts.answersLostLock ? undefined : 'msg.hbacommon.locklost',
    );
  },

  async 'a power-off leaves its mark, and may reset tracking'(pair) {
    const { one, facts, prefix } = pair;
    const vm = await added(pair, 'marked');
    const before = await one.snapshot(vm.id, `${prefix}a`, false);
    await one.removeSnapshot(vm.id, before.id);
    await pair.until(async () => (await now(one, vm))?.disks[0]?.file === vm.disks[0]?.file);
    await one.powerOff(vm.id);
    expect(isOn(parseVmx(await one.readFile(vm.vmx, MiB)), 'cleanShutdown')).toBe(
      facts.marksCleanShutdown && facts.marksPowerOff,
    );
    await one.start(vm.id);
    const { id, disks } = await one.snapshot(vm.id, `${prefix}b`, false);
    const asked = disks.map((disk) => one.changedAreas(vm.id, id, disk, before.disks[0]?.changeId ?? ''));
    expect(await kindOf(Promise.all(asked))).toBe(facts.hardStopResetsTracking ? 'unsupported' : 'done');
  },

  async 'a snapshot is quiesced only by Tools, and none is taken with a PCI device'(pair) {
    const { one, facts, prefix } = pair;
    const take = ({ id }: VmwareVm): Promise<boolean | string> =>
      one.snapshot(id, `${prefix}a`, true).then(
        ({ quiesced }) => quiesced,
        (error: unknown) => toErrorInfo(error).kind,
      );
    expect(await take(await added(pair, 'tools'))).toBe(true);
    const plain = await added(pair, 'plain', { tools: false });
    expect(await take(plain)).toBe(facts.quiescingIsOptional ? false : 'unsupported');
    expect(await kindOf(one.shutdown(plain.id))).toBe('unsupported');
    const pci = await added(pair, 'pci', { settings: { 'pciPassthru0.present': 'TRUE' } });
    expect([pci.passedDevices.join().includes('PCI'), await take(pci)]).toEqual([true, 'tool-failed']);
  },

  async 'a reader keeps the delta of a removed snapshot, and the next removal merges it'(pair) {
    const { one, prefix } = pair;
    const vm = await added(pair, 'read');
    const file = vm.disks[0]?.file ?? '';
    const { id } = await one.snapshot(vm.id, `${prefix}a`, false);
    const reader = await one.openDisk(vm.id, file);
    await one.removeSnapshot(vm.id, id);
    await pair.until(async () => (await now(one, vm))?.needsConsolidation === true);
    await reader.close();
    await one.removeSnapshot(vm.id, (await one.snapshot(vm.id, `${prefix}b`, false)).id);
    await pair.until(async () => (await now(one, vm))?.disks[0]?.file === file);
    expect(await now(one, vm)).toMatchObject({ needsConsolidation: false, snapshots: [] });
  },

  async 'a new disk takes the UUID that is written to its descriptor'(pair) {
    const { one } = pair;
    const vm = await added(pair, 'serial');
    const file = vm.vmx.replace(/\.vmx$/, '-new.vmdk');
    const uuid = vm.disks[0]?.uuid ?? 'none';
    await one.powerOff(vm.id);
    await (await one.createDisk(file, MiB)).close();
    await writeIdentity(one, file, new Map([['uuid', ddbUuid(uuid) ?? '']]));
    await one.writeFile(
      vm.vmx,
      Buffer.from(editVmx(await one.readFile(vm.vmx, MiB), { 'scsi0:0.fileName': file })),
    );
    await one.reload(vm.id);
    expect((await now(one, vm))?.disks).toMatchObject([{ file, uuid }]);
  },

  async 'no disk of an admin is changed, grown or removed'(pair) {
    const { one } = pair;
    const file = (await added(pair, 'foreign')).disks[0]?.file ?? '';
    for (const kind of [one.changeDisk(file), one.growDisk(file, 2 ** 40), one.removeDisk(file)].map(kindOf))
      expect(await kind).toBe('not-permitted');
  },

  async 'the state names a vCenter, and the free licence limits the API'(pair) {
    const { one, facts } = pair;
    const vm = await added(pair, 'free');
    await one.powerOff(vm.id);
    expect((await one.state()).vcenter).toBeUndefined();
    await pair.set({ vcenter: '192.0.2.5', freeLicence: true, version: '7.0.3' });
    expect((await one.state()).vcenter).toBe('192.0.2.5');
    expect(await kindOf(one.enableTracking(vm.id))).toBe('not-permitted');
    const reading = one.openDisk(vm.id, vm.disks[0]?.file ?? '').then((reader) => reader.close());
    expect(await kindOf(reading)).toBe(facts.freeLicenceReads ? 'done' : 'not-permitted');
  },
};
