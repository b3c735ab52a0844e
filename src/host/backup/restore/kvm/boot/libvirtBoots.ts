import { chmod, chown, mkdir, open, readFile, stat, statfs } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { BootReport } from '../../../../../contract/backups/backupWork.ts';
import { MinimeError } from '../../../../../contract/errors.ts';
import { MiB } from '../../../../../util/units.ts';
import { parseDomain } from '../../../../adapters/linux/libvirt/definitions/domainXml.ts';
import { libvirtPaths } from '../../../../adapters/linux/libvirt/paths.ts';
import { writeNvram, writeTpm } from '../../../../adapters/linux/libvirt/state-files/stateFiles.ts';
import { swtpmOwner } from '../../../../adapters/linux/libvirt/state-files/swtpmOwner.ts';
import { bootVm, filesLeftBy } from '../../../../adapters/linux/libvirt/trial/mark.ts';
import { Virsh } from '../../../../adapters/linux/libvirt/virsh.ts';
import { withDocuments } from '../../../../adapters/linux/libvirt/virshDocuments.ts';
import { lacksKvm } from '../../../../adapters/linux/machine/kvm.ts';
import { CleanupProcess } from '../../../../adapters/linux/runner/cleanupProcess.ts';
import type { Host } from '../../../../host.ts';
import type { Runner } from '../../../../ports/runner.ts';
import { withoutLinks } from '../../../../util/unfollowing.ts';
import { isServed, type ServedImage } from '../../../images/image.ts';
import type { Images } from '../../../images/images.ts';
import { mustNotDelayFailover } from '../../../sources/guards.ts';
import { writePatches } from '../../patches.ts';
import { changeDefinition } from '../definition.ts';
import { mustBeServed } from '../served/imageBelow.ts';
import type { BootedVm, BootOptions, Boots } from './boots.ts';
import { type DeadEnd, openDeadEnd } from './deadEnd.ts';
import { emulatedDomain, isolatedDomain, needsKvm } from './isolatedDomain.ts';
import { asEmulated, hasLoginPrompt, verdictOf } from './verdict.ts';

/** Bytes of memory and disk that must stay free for the other VMs and the host itself. */
const reserve = { memory: 1024 * MiB, disk: 2048 * MiB };
const lookMs = 5000;
/** A guest may write more after its login prompt, such as messages of its kernel. */
const serialBytes = 64 * 1024;

const serialPathIn = (folder: string): string => join(folder, 'serial.log');

/**
 * Runs test boots on a Linux host, as transient libvirt VMs. What they write goes to files that are deleted
 * with them.
 */
export const libvirtBoots = (host: Host, runner: Runner, images: Images): Boots => ({
  run: (vm, options) =>
    host.exclusively('test-boot', async () => {
      await mustHaveRoom(host, vm);
      const { uuid, name } = bootVm;
      const folder = join(dirname(libvirtPaths.state), name);
      const leftoverPaths = [folder, join(libvirtPaths.tpm, uuid), ...filesLeftBy(bootVm)];
      // Clean up after a test boot that was cut short by a power failure of the host.
      await bootCleanup(uuid, leftoverPaths).run();
      const end = bootCleanup(uuid, leftoverPaths);
      const virsh = new Virsh(runner);
      let deadEnd: DeadEnd | undefined;
      try {
        if (vm.keepsCards === true) deadEnd = await openDeadEnd();
        const xml = await prepare(vm, { uuid, name, folder, runner, images, deadEnd });
        const isEmulated = needsKvm(xml) && (await lacksKvm(runner));
        await withDocuments(virsh, ['create', '--validate'], [isEmulated ? emulatedDomain(xml) : xml]);
        const result = await watch({ host, virsh, uuid, folder, deadEnd }, vm, options);
        return isEmulated || vm.lostKvm === true ? { ...result, report: asEmulated(result.report) } : result;
      } finally {
        await end.run();
        deadEnd?.close();
      }
    }),
});

interface Place {
  uuid: string;
  name: string;
  folder: string;
  runner: Runner;
  images: Images;
  deadEnd: DeadEnd | undefined;
}

/** Creates every file that the definition names, and resolves with the definition. */
async function prepare(
  vm: BootedVm,
  { uuid, name, folder, runner, images, deadEnd }: Place,
): Promise<string> {
  const { content, disks: all } = vm;
  // QEMU runs as its own user, the owner of this folder.
  const { uid } = await stat(libvirtPaths.state);
  await mkdir(folder, { mode: 0o700 });
  // virtlogd writes the serial log. It is root, but SELinux holds it to the modes of files, so root's group may enter.
  await chown(folder, uid, 0);
  await chmod(folder, 0o770);
  const disks = new Map<string, { path: string; format: 'qcow2'; below: ServedImage }>();
  for (const [target, { below, size, patches }] of all) {
    if (!isServed(below)) throw new Error('QEMU gets no files of a repository');
    const path = join(folder, `${target}.qcow2`);
    await images.layer?.({ path, format: 'qcow2', backing: below }, size);
    await writePatches(images, { path, format: 'qcow2' }, patches);
    disks.set(target, { path, format: 'qcow2', below });
  }
  const isolated = isolatedDomain(content.xml, {
    uuid,
    name,
    disks: new Set(disks.keys()),
    serialPath: serialPathIn(folder),
    deadEnd: deadEnd?.port,
  });
  const nvramPath = join(folder, 'nvram.fd');
  const xml = changeDefinition(isolated, { disks, nvramPath });
  await mustBeServed(
    images,
    xml,
    [...disks.values()].map(({ below }) => below),
  );
  for (const { path } of disks.values()) await images.forVms?.handOver(xml, path);
  const { nvramPath: hasNvram, tpm } = parseDomain(xml);
  if (hasNvram !== undefined) await writeNvram(nvramPath, content.nvram);
  if (tpm === 'emulated') await writeTpm(uuid, content.tpm, await swtpmOwner(runner));
  return xml;
}

interface Running {
  host: Host;
  virsh: Virsh;
  uuid: string;
  folder: string;
  deadEnd: DeadEnd | undefined;
}

/** Checks the VM regularly until it is clear whether it boots, or until the longest duration has passed. */
async function watch(
  { host, virsh, uuid, folder, deadEnd }: Running,
  { hadAgent }: BootedVm,
  { signal, onProgress, seconds: longest }: BootOptions,
): Promise<{ report: Omit<BootReport, 'at'>; screen?: Buffer | undefined }> {
  const { clock, hypervisor } = host;
  const began = clock.elapsed();
  let screen: Buffer | undefined;
  let said = '';
  let stillSince = 0;
  for (;;) {
    await clock.sleep(lookMs, signal);
    await mustNotDelayFailover(host);
    await mustHaveDisk(folder);
    const isRunning = await runs(virsh, uuid);
    const seconds = Math.round((clock.elapsed() - began) / 1000);
    const now = isRunning ? await screenOf(virsh, uuid, folder) : undefined;
    if (now !== undefined && screen?.equals(now) !== true) [screen, stillSince] = [now, seconds];
    const saidNow = await lastSaid(serialPathIn(folder));
    if (saidNow !== said) [said, stillSince] = [saidNow, seconds];
    const agentAnswers = isRunning && (await hypervisor.agentAnswers(uuid)) === true;
    const isActive = isRunning && deadEnd?.hasFrames() === true && (await hasWritten(virsh, uuid));
    const state = { seconds, isRunning, agentAnswers, hasPrompt: hasLoginPrompt(said), isActive, stillSince };
    const { share, report } = verdictOf(state, hadAgent, longest);
    onProgress(share);
    if (report !== undefined) return { report, screen };
  }
}

/**
 * libvirt forgets a transient VM when it stops. Rejects while libvirt does not answer, which says nothing
 * about the VM.
 */
async function runs(virsh: Virsh, uuid: string): Promise<boolean> {
  try {
    return (await virsh.run(['domstate', uuid])).startsWith('running');
  } catch (error) {
    if (error instanceof MinimeError && error.kind === 'tool-failed') return false;
    throw error;
  }
}

/** More than a boot loader, which may note its choice in a few sectors. */
async function hasWritten(virsh: Virsh, uuid: string): Promise<boolean> {
  const figures = await virsh.run(['domstats', '--block', uuid]).catch(() => '');
  return [...figures.matchAll(/\.wr\.bytes=(\d+)/g)].some(([, bytes]) => Number(bytes) >= 64 * 1024);
}

/** Undefined if the VM has no screen, or none yet. */
async function screenOf(virsh: Virsh, uuid: string, folder: string): Promise<Buffer | undefined> {
  const path = join(folder, 'screen.png');
  try {
    await virsh.run(['screenshot', uuid, path]);
    const picture = await readFile(path);
    // QEMU before 7.1 writes only a format that browsers cannot show.
    return picture.subarray(0, 4).equals(Buffer.from('\x89PNG', 'latin1')) ? picture : undefined;
  } catch {
    return undefined;
  }
}

/** The last text that the guest wrote to its serial port. Empty if it has none, or wrote nothing yet. */
async function lastSaid(path: string): Promise<string> {
  try {
    const file = await open(path, withoutLinks('r'));
    try {
      const from = Math.max(0, (await file.stat()).size - serialBytes);
      const { buffer, bytesRead } = await file.read(Buffer.alloc(serialBytes), 0, serialBytes, from);
      return buffer.toString('latin1', 0, bytesRead);
    } finally {
      await file.close();
    }
  } catch {
    return '';
  }
}

async function mustHaveRoom(host: Host, { content }: BootedVm): Promise<void> {
  const { memory } = parseDomain(content.xml);
  const { free } = await host.machine.memory();
  if (free < memory + reserve.memory) {
    throw new MinimeError({
      kind: 'busy',
      message: `This host has ${Math.floor(free / MiB)} MiB of memory free, too little to start the VM for a test.`,
      remedy: 'It is tried again later. Or test it on another host: move the VM there.',
    });
  }
  await mustHaveDisk(dirname(libvirtPaths.state));
}

async function mustHaveDisk(folder: string): Promise<void> {
  const { bavail, bsize } = await statfs(folder);
  if (bavail * bsize >= reserve.disk) return;
  throw new MinimeError({
    kind: 'storage',
    message: `${folder} has only ${Math.floor((bavail * bsize) / MiB)} MiB free, too little for a test boot.`,
    cause: 'What the VM writes meanwhile is kept there.',
    remedy: 'Make room there.',
  });
}

/**
 * Ends VM $1, which removes it from libvirt, then deletes the files and folders in the other arguments.
 * Retries for a minute, since libvirt itself may be restarting.
 */
const script = `
cat >/dev/null
vm=$1
shift
virsh='virsh --connect qemu:///system'
for try in $(seq 120); do
  said=$($virsh destroy "$vm" 2>&1)
  case $said in
    *'failed to get domain'* | *'Domain not found'* | *'not running'*) break ;;
  esac
  sleep 0.5
done
rm -rf -- "$@"
`;

/** Ends a test boot when this program asks for it, or exits for any reason. */
const bootCleanup = (uuid: string, files: readonly string[]): CleanupProcess =>
  new CleanupProcess(script, [uuid, ...files]);
