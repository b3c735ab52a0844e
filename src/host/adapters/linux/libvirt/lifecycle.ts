import { mkdir, open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { MinimeError } from '../../../../contract/errors.ts';
import { vmUuidSchema } from '../../../../contract/vm/vm.ts';
import type { VmContent } from '../../../ports/hypervisor.ts';
import type { Runner, RunResult } from '../../../ports/runner.ts';
import { toolFailed } from '../runner/childRunner.ts';
import { ColdBackupMark } from './coldBackup.ts';
import { readContent } from './definitions/content.ts';
import { parseDomain } from './definitions/domainXml.ts';
import { findVolumes } from './definitions/volumes.ts';
import { domainFailure } from './failures.ts';
import { libvirtPaths } from './paths.ts';
import { type NvramFiles, nvramFiles } from './state-files/nvramFiles.ts';
import { isSharedFolder } from './state-files/sharedFolder.ts';
import { isLocalNvram, removeTpm, writeTpm } from './state-files/stateFiles.ts';
import { swtpmOwner } from './state-files/swtpmOwner.ts';
import type { Virsh } from './virsh.ts';

/** Longer than any caller waits for a start: callers give up through their signal. */
const startTimeoutMs = 2 * 3600_000;
/** A backup that is told to end unlocks the disks within a second, or ten on storage that hangs. */
const unlockTries = 12;
const agentTimeoutS = 3;

/** Defines VMs in libvirt and controls them. */
export class Lifecycle {
  readonly #runner: Runner;
  readonly #virsh: Virsh;
  readonly #runFolder: string;
  readonly #nvram: NvramFiles;
  readonly #isShared: typeof isSharedFolder;

  /** `runFolder`: on a tmpfs, for files that must not persist. */
  constructor(
    runner: Runner,
    virsh: Virsh,
    runFolder: string,
    nvram: NvramFiles = nvramFiles,
    isShared: typeof isSharedFolder = isSharedFolder,
  ) {
    this.#isShared = isShared;
    this.#nvram = nvram;
    this.#runner = runner;
    this.#virsh = virsh;
    this.#runFolder = runFolder;
  }

  async define(uuid: string, content: VmContent): Promise<void> {
    const domain = parseDomain(content.xml);
    if (domain.uuid !== uuid) throw otherUuid(uuid, domain.uuid);
    const known = await this.#virsh.list(['--all']);
    for (const [other, name] of known) {
      if (name === domain.name && other !== uuid) throw nameTaken(name, other);
    }
    if (!known.has(uuid)) return await this.#create(uuid, content);
    await this.#mustNotRun(uuid, 'defined anew');
    const former = await this.#contentOf(uuid);
    // Redefining it in place would keep its old name, and snapshots that were deleted on other hosts.
    await this.#forget(uuid, former.xml);
    try {
      await this.#create(uuid, content);
    } catch (error) {
      // libvirt has forgotten the VM by now. It would be lost if this host does not accept the new definition.
      await this.#create(uuid, former);
      throw error;
    }
  }

  async #contentOf(uuid: string): Promise<VmContent> {
    const [xml = ''] = (await this.#virsh.inactiveXml([uuid])).values();
    return await readContent(uuid, xml, parseDomain(xml).nvramPath, this.#nvram);
  }

  async #create(uuid: string, { xml, nvram, tpm }: VmContent): Promise<void> {
    const domain = parseDomain(xml);
    if (domain.nvramPath !== undefined) await this.#nvram.write(domain.nvramPath, nvram);
    if (domain.tpm === 'emulated') await writeTpm(uuid, tpm, await swtpmOwner(this.#runner));
    await this.#defineXml(uuid, xml);
  }

  async undefine(uuid: string): Promise<void> {
    if (!(await this.#virsh.list(['--all'])).has(uuid)) return;
    await this.#mustNotRun(uuid, 'forgotten');
    const [xml = ''] = (await this.#virsh.inactiveXml([uuid])).values();
    await this.#forget(uuid, xml);
  }

  async #forget(uuid: string, xml: string): Promise<void> {
    const { nvramPath, tpm } = parseDomain(xml);
    // Without one of these options libvirt refuses to undefine a VM that has NVRAM.
    const ownNvram =
      nvramPath !== undefined && isLocalNvram(nvramPath) && !(await this.#isShared(libvirtPaths.nvram));
    // On shared storage, the state belongs to whichever host has the VM now. libvirt would delete it.
    const keepsTpm = tpm === 'emulated' && (await this.#isShared(libvirtPaths.tpm));
    const state = [ownNvram ? '--nvram' : '--keep-nvram', ...(keepsTpm ? ['--keep-tpm'] : [])];
    const leavings = ['--managed-save', '--snapshots-metadata', '--checkpoints-metadata'];
    await this.#virsh.run(['undefine', uuid, ...leavings, ...state], 30_000);
    if (tpm === 'emulated' && !keepsTpm) await removeTpm(uuid);
  }

  async start(uuid: string, signal?: AbortSignal): Promise<void> {
    const argv = this.#virsh.argv(['start', vmUuidSchema.parse(uuid)]);
    const options = { timeoutMs: startTimeoutMs, ...(signal === undefined ? {} : { signal }) };
    const wasRead = await new ColdBackupMark(this.#runFolder, uuid).remove();
    let result = await this.#runner.run(argv, options);
    for (
      let tries = 0;
      wasRead && tries < unlockTries && /Failed to get .*lock/.test(result.stderr);
      tries++
    ) {
      await sleep(4 * ColdBackupMark.lookMs, undefined, { signal });
      result = await this.#runner.run(argv, options);
    }
    if (/Storage volume not found|storage pool '.*' .*is not active/i.test(result.stderr)) {
      const [xml = ''] = (await this.#virsh.inactiveXml([uuid])).values();
      await findVolumes(this.#virsh, parseDomain(xml));
      result = await this.#runner.run(argv, options);
    }
    if (result.code === 0 || (await this.#runsAlready(uuid, result))) return;
    throw domainFailure(argv, result);
  }

  async pause(uuid: string): Promise<void> {
    await this.#must(['suspend', vmUuidSchema.parse(uuid)]);
  }

  async resume(uuid: string): Promise<void> {
    await this.#must(['resume', vmUuidSchema.parse(uuid)]);
  }

  async shutdown(uuid: string): Promise<void> {
    await this.#must(['shutdown', vmUuidSchema.parse(uuid)]);
  }

  async setAutostart(uuid: string, on: boolean): Promise<void> {
    await this.#must(['autostart', vmUuidSchema.parse(uuid), ...(on ? [] : ['--disable'])]);
  }

  async agentAnswers(uuid: string): Promise<boolean | null> {
    const ping = ['qemu-agent-command', vmUuidSchema.parse(uuid), '{"execute":"guest-ping"}'];
    const argv = this.#virsh.argv([...ping, '--timeout', String(agentTimeoutS)]);
    const result = await this.#runner.run(argv, { timeoutMs: (agentTimeoutS + 7) * 1000 });
    if (result.code === 0) return true;
    if (result.stderr.includes('QEMU guest agent is not configured')) return null;
    this.#virsh.mustBeReachable(result);
    return false;
  }

  async isActive(uuid: string): Promise<boolean> {
    return (await this.#virsh.list([])).has(uuid);
  }

  /**
   * The XML contains passwords, so only root can read the file, and we delete it afterwards. libvirt reads
   * XML only from files. All commands run in one process: a failover does this for many VMs at once, on a
   * busy host.
   */
  async #defineXml(uuid: string, xml: string): Promise<void> {
    await mkdir(this.#runFolder, { recursive: true, mode: 0o755 });
    const path = join(this.#runFolder, `define-${uuid}-${process.pid}.xml`);
    const file = await open(path, 'w', 0o600);
    try {
      await file.writeFile(xml);
      await file.close();
      // A saved memory image on this host would be older than the VM's disks.
      const commands = [`define ${path}`, `managedsave-remove ${uuid}`, `autostart ${uuid} --disable`];
      const argv = this.#virsh.argv([commands.join('; ')]);
      const result = await this.#runner.run(argv, { timeoutMs: 30_000 });
      // virsh runs all commands, but its exit code is that of the last one.
      if (result.code !== 0 || /^error: /m.test(result.stderr)) throw this.#definingFailed(argv, result);
    } finally {
      await rm(path, { force: true });
    }
  }

  #definingFailed(argv: readonly string[], result: RunResult): MinimeError {
    this.#virsh.mustBeReachable(result);
    // If the definition fails, the commands after it do not find the domain. Their errors say nothing new.
    const stderr = result.stderr.replace(/^error: failed to get domain .*/ms, '');
    const failure = domainFailure(argv, { ...result, stderr: stderr === '' ? result.stderr : stderr });
    return new MinimeError({ ...failure.info, kind: 'invalid-input' });
  }

  async #mustNotRun(uuid: string, what: string): Promise<void> {
    if (!(await this.isActive(uuid))) return;
    throw new MinimeError({
      kind: 'conflict',
      message: `The VM ${uuid} runs on this host and cannot be ${what}.`,
    });
  }

  async #runsAlready(uuid: string, result: RunResult): Promise<boolean> {
    this.#virsh.mustBeReachable(result);
    return await this.isActive(uuid);
  }

  async #must(args: readonly string[]): Promise<void> {
    const argv = this.#virsh.argv(args);
    const result = await this.#runner.run(argv);
    if (result.code === 0) return;
    this.#virsh.mustBeReachable(result);
    throw toolFailed(argv, result);
  }
}

const otherUuid = (wanted: string, found: string): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: `The definition is that of another VM: ${found} instead of ${wanted}.`,
  });

const nameTaken = (name: string, uuid: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `There is another VM named ${name} on this host.`,
    cause: `It has the uuid ${uuid}.`,
    remedy: 'Rename one of the two.',
  });
