import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type DiskKind, diskBytes, diskKinds, PausedVm } from './pausedVm.ts';
import type { BackupSite } from './site.ts';

const kind = fc.constantFrom(...(Object.keys(diskKinds) as DiskKind[]));
const change = {
  disk: fc.nat(),
  sector: fc.nat(diskBytes / 4096 - 65),
  sectors: fc.integer({ min: 1, max: 64 }),
};
const plain = <T extends string>(name: T) => fc.record({ name: fc.constant(name), disk: fc.nat() });
const step = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      name: fc.constant('write' as const),
      ...change,
      value: fc.integer({ min: 1, max: 255 }),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({ name: fc.constant('discard' as const), ...change, value: fc.constant(0) }),
  },
  { weight: 4, arbitrary: plain('back up') },
  ...(['resize', 'snapshot', 'crash', 'stop', 'prune'] as const).map((name) => ({
    weight: 1,
    arbitrary: plain(name),
  })),
  { weight: 1, arbitrary: fc.record({ name: fc.constant('add a disk' as const), disk: fc.nat(), kind }) },
);
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never;

/** One VM, and what its guest saw at each of its restore points. */
class Sequence {
  readonly #site: BackupSite;
  readonly #vm: PausedVm;
  readonly #repository: string;
  readonly #saw = new Map<string, Map<string, Buffer>>();
  /** Until the next backup of the running VM, QEMU refuses to resize a disk whose bitmap the crash has broken. */
  #hasCrashed = false;

  constructor(site: BackupSite, vm: PausedVm, repository: string) {
    this.#site = site;
    this.#vm = vm;
    this.#repository = repository;
  }

  #targetOf(number: number, isFit: (kind: DiskKind) => boolean): string | undefined {
    const fit = [...this.#vm.kinds].filter(([, each]) => isFit(each));
    return fit[number % fit.length]?.[0];
  }

  async take(next: Step): Promise<void> {
    const vm = this.#vm;
    const plainDisk = this.#targetOf(next.disk, (each) =>
      ['qcow2', 'raw', 'overlay', 'largeSectors'].includes(each),
    );
    switch (next.name) {
      case 'write':
      case 'discard': {
        const target = this.#targetOf(next.disk, (each) => each !== 'readOnly');
        if (target !== undefined) await vm.write(target, next.sector * 4096, next.sectors * 4096, next.value);
        return;
      }
      case 'resize':
        await vm.start();
        if (plainDisk !== undefined && !this.#hasCrashed) await vm.grow(plainDisk);
        return;
      case 'snapshot': {
        const others = [...vm.kinds.keys()].filter((target) => target !== plainDisk);
        const specs = others.map((target) => `--diskspec ${target},snapshot=no`).join(' ');
        await vm.start();
        if (plainDisk !== undefined)
          await vm.virsh('snapshot-create-as', `s${Date.now()} --disk-only --no-metadata ${specs}`);
        return;
      }
      case 'crash':
        this.#hasCrashed = true;
        return await vm.crash();
      case 'stop':
        return await vm.stop();
      case 'add a disk':
        return await vm.addDisk(next.kind);
      case 'back up':
        return await this.#backUp();
      case 'prune':
        await this.#backUp();
        await this.#site.mustVmcl('prune', vm.name, '-r', this.#repository, '--last', '2', '--yes');
    }
  }

  async #backUp(): Promise<void> {
    const { name, leftOut, warnings = [] } = await this.#site.backUp(this.#vm.name, '-r', this.#repository);
    assert.deepEqual(leftOut, []);
    // Else the comparison of samples would have made up for a fault.
    assert.doesNotMatch(warnings.join(), /not tracked/);
    this.#hasCrashed &&= !this.#vm.isOn;
    this.#saw.set(name, new Map(this.#vm.sees));
  }

  async check(): Promise<void> {
    await this.#backUp();
    const listed = await this.#site.mustVmcl('list', this.#vm.name, '-r', this.#repository, '--json');
    const { points } = JSON.parse(listed) as { points: { name: string }[] };
    assert(points.length >= Math.min(2, this.#saw.size));
    for (const { name } of points)
      assert.deepEqual(await this.#vm.differences(this.#repository, name, this.#saw.get(name)), []);
  }
}

/** `repositories`: one whose files share blocks, and one whose points build on each other. */
export function sequenceTests(lab: () => BackupSite, repositories: readonly string[]): void {
  test('whatever its disks are and whatever happens to them, each restore point holds what the guest saw', async () => {
    let count = 0;
    const kinds = fc.array(kind, { minLength: 1, maxLength: 3, size: 'max' });
    const steps = fc.array(step, { minLength: 8, maxLength: 14, size: 'max' });
    const holds = fc.property(
      kinds,
      steps,
      fc.constantFrom(...repositories),
      async (disks, all, repository) => {
        const vm = await PausedVm.define(lab(), `drawn${count++}`, disks);
        const sequence = new Sequence(lab(), vm, repository);
        await vm.start();
        for (const next of all) await sequence.take(next);
        await sequence.check();
        await vm.remove();
      },
    );
    await expect(
      fc.assert(holds, { numRuns: Number(process.env.MINIME_SEQUENCES ?? 8), endOnFailure: true }),
    ).resolves.toBeUndefined();
  });
}
