import { join } from 'node:path';
import { backupDefaults } from '../../../contract/backups/defaults.ts';
import { asClause } from '../../../util/words.ts';
import { folderOfTest } from '../../adapters/linux/self-test/linuxSelfTests.ts';
import type { DiskImage } from '../../backup/images/image.ts';
import { testBoot } from '../../backup/restore/kvm/boot/testBoot.ts';
import { finishRestore } from '../../backup/restore/kvm/finishRestore.ts';
import { planImages, planNewVm } from '../../backup/restore/kvm/restore.ts';
import { type BackupReport, backUp } from '../../backup/run/backUp.ts';
import { libvirtSource } from '../../backup/sources/libvirt/libvirtSource.ts';
import { findSource } from '../../backup/targets/findPoints.ts';
import { makeRepository } from '../../backup/targets/repository/folder/place.ts';
import type { Source } from '../../backup/targets/repository/images/readChecked.ts';
import { linuxPlatform, type Platform } from '../../backup/worker/platform.ts';
import { startOnKvm } from '../../copies/gate.ts';
import { mkdir } from '../../util/files.ts';
import type { TestContext } from './context.ts';
import { defineGuest, guestS, makeGuestWrite, untilWritten } from './runningGuest.ts';
import { failed, type Step, skipped } from './steps.ts';
import { guestDisk, guestXml } from './tinyGuest.ts';

const sendReport =
  'Update libvirt and QEMU. If that does not help, send the report of the self-test to the developers of Minime.';

/** Takes a tiny VM through the code of real backups and restores. */
export class BackupSteps {
  readonly #context: TestContext;
  readonly #platform: Platform;
  readonly #folder: string;
  readonly #repository: string;
  readonly #options: { signal: AbortSignal; onProgress: () => void };
  readonly #disk = guestDisk();
  #point = '';

  readonly all: Step[] = [
    { step: 'start', run: () => this.#start() },
    { step: 'backup', needs: 'start', run: () => this.#firstBackup() },
    { step: 'increment', needs: 'backup', run: () => this.#increment() },
    { step: 'restore', needs: 'increment', run: () => this.#restore() },
    { step: 'test-boot', needs: 'backup', run: () => this.#testBoot() },
    { step: 'run-from-backup', needs: 'restore', run: () => this.#runFromBackup() },
  ];

  constructor(context: TestContext) {
    const { host, runner, vm, signal } = context;
    this.#context = context;
    this.#platform = { ...linuxPlatform(host, runner), source: libvirtSource(host, runner) };
    this.#folder = folderOfTest(vm);
    this.#repository = join(this.#folder, 'repository');
    this.#options = { signal, onProgress: () => undefined };
  }

  async #start(): Promise<void> {
    const { vm, abilities } = this.#context;
    const { images } = this.#platform;
    const path = join(this.#folder, 'disk.qcow2');
    const xml = guestXml(vm, [await abilities()], path);
    if (xml === undefined) {
      if (process.arch !== 'x64') throw skipped('The test VM runs only on x86-64.');
      throw failed(
        'libvirt finds no QEMU that runs a PC (q35).',
        'Install QEMU, and see what virsh capabilities lists.',
      );
    }
    await defineGuest(this.#context, images, { xml, path, content: this.#disk.before });
    await this.#boot();
  }

  async #boot(): Promise<void> {
    const { host, vm, signal } = this.#context;
    await startOnKvm(host, vm, signal);
    await untilWritten(this.#context, 1);
  }

  async #backUp(): Promise<BackupReport> {
    const options = { ...this.#options, repository: this.#repository, limit: backupDefaults.limit };
    const report = await backUp(this.#platform, this.#context.vm.uuid, options);
    this.#point = report.point.manifest.name;
    return report;
  }

  async #firstBackup(): Promise<void> {
    await makeRepository(this.#platform.images, this.#repository, true);
    await this.#backUp();
  }

  async #increment(): Promise<void> {
    await makeGuestWrite(this.#context);
    const read = (await this.#backUp()).point.manifest.disks[0]?.read;
    if (read?.what === 'changes') return;
    throw failed(
      `The second backup had to read the whole disk: ${asClause(read?.why ?? 'its changes are not known')}.`,
      `Backups work, but take longer. ${sendReport}`,
    );
  }

  async #source(): Promise<Source> {
    const { vm, signal } = this.#context;
    const at = { folder: this.#repository, vm: vm.uuid, point: this.#point };
    return { ...(await findSource(this.#platform, at)), signal };
  }

  async #restore(): Promise<void> {
    const into = join(this.#folder, 'restored');
    await mkdir(into, { recursive: true, mode: 0o700 });
    const plan = await planImages(this.#context.host, await this.#source(), into, {
      ...this.#options,
      format: 'qcow2',
    });
    await plan.carryOut();
    await this.#compare(plan.result.disks);
  }

  async #compare([file]: readonly DiskImage[]): Promise<void> {
    if (file === undefined) throw new RangeError('A restore point has a disk.');
    const image = await this.#platform.images.open(file, 'r');
    try {
      if ((await image.read(0, image.size)).equals(this.#disk.after)) return;
    } finally {
      await image.close();
    }
    throw failed(
      'The restored disk differs from what the VM had written.',
      `Do not trust the backups of this host. ${sendReport}`,
    );
  }

  async #testBoot(): Promise<void> {
    const { outcome, text } = await testBoot(this.#platform, await this.#source(), {
      ...this.#options,
      seconds: guestS,
    });
    if (outcome === 'booted') return;
    throw failed(
      outcome === 'failed' ? text : `The test VM wrote nothing to its serial port within ${guestS} s.`,
      'See journalctl --unit virtlogd, and journalctl -t minime-restore-points.',
    );
  }

  async #runFromBackup(): Promise<void> {
    const { host, vm } = this.#context;
    await host.hypervisor.destroy(vm.uuid);
    await host.hypervisor.undefine(vm.uuid);
    const options = { ...this.#options, format: 'qcow2', instant: true } as const;
    const plan = await planNewVm(host, await this.#source(), { ...vm, into: this.#folder }, options);
    await plan.carryOut();
    await this.#boot();
    await finishRestore(
      this.#platform,
      { repository: this.#repository, vm: vm.uuid },
      { ...this.#options, isThrowaway: true },
    );
    await host.hypervisor.destroy(vm.uuid);
    await this.#compare(plan.result.disks);
  }
}
