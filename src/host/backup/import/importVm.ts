import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { MinimeError } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import type { ImportedVm, VmImport } from '../../../contract/vmware/vmImport.ts';
import { domainName, domainOf, targetsOf } from '../../../vmware/domain.ts';
import type { Machine } from '../../../vmware/machine.ts';
import type { SourceDisk } from '../../adapters/vmware/vmdk/openVmdk.ts';
import type { Host } from '../../host.ts';
import { readdir } from '../../util/files.ts';
import { networksOf } from '../../vmware/hosts/settings.ts';
import type { Images } from '../images/images.ts';
import type { Progress } from '../progress.ts';
import { fileExists, makeFiles, noFolder } from '../restore/diskFiles.ts';
import { trialStart } from '../restore/kvm/trialStart.ts';
import { type BootDisk, fallbackLoader } from '../restore/kvm/uefi/fallbackLoader.ts';
import { handOverFor } from '../restore/kvm/useRestored.ts';
import { writePatches } from '../restore/patches.ts';
import { copyDisk } from './copyDisk.ts';
import type { ForeignVm } from './foreignVm.ts';
import { defineImported, mustBeNew } from './mustBeNew.ts';
import { withSource } from './openSource.ts';

interface Place {
  host: Host;
  images: Images;
}

export interface ImportOptions {
  signal: AbortSignal;
  onProgress: (progress: Progress) => void;
  /** Only says what it would do. */
  preview?: boolean | undefined;
  /** For a VM that does not keep one of its own. Default: a random one. */
  newUuid?: string | undefined;
}

interface Plan {
  result: ImportedVm;
  xml: string;
  folder: string;
}

async function planOf(
  { host, images }: Place,
  source: ForeignVm,
  wanted: VmImport,
  newUuid: string,
): Promise<Plan> {
  const { folder, asCopy = false } = wanted;
  const original = source.machine;
  const vm = {
    uuid: (asCopy ? undefined : original.uuid) ?? newUuid,
    name: domainName(wanted.name ?? original.name),
  };
  const machine: Machine = {
    ...original,
    uuid: vm.uuid,
    name: wanted.name ?? original.name,
    cards: original.cards.map((card) => (asCopy ? { ...card, mac: undefined } : card)),
  };
  const obstacle = machine.findings.find(({ severity }) => severity === 'error');
  if (obstacle !== undefined)
    throw new MinimeError({ kind: 'unsupported', message: obstacle.title, remedy: obstacle.remedy });
  mustHavePortGroups(machine, Object.keys(wanted.networks ?? {}));
  const ofOtherCopies = await mustBeNew(host, vm);
  const [format, targets] = [images.vmFormat, targetsOf(machine)];
  const fileOf = (slot: string): string => `${vm.name}-${targets.get(slot)}.${format}`;
  const pathOf = (slot: string): string => join(folder, fileOf(slot));
  const present = await readdir(images.at(folder)).catch(noFolder(folder));
  const taken = machine.disks.find(({ slot }) => present.includes(fileOf(slot)));
  if (taken !== undefined) throw fileExists(pathOf(taken.slot));
  const networks = { ...(await networksOf(host)), ...wanted.networks };
  const { xml, findings } = domainOf(machine, {
    networks,
    pathOf,
    format,
    ...(await images.forVms?.abilities()),
  });
  const result: ImportedVm = {
    vm,
    memory: machine.memory,
    vcpus: machine.vcpus,
    firmware: machine.firmware,
    disks: source.disks.map(({ slot, size, snapshots }) => {
      return { slot, target: targets.get(slot) ?? '', path: pathOf(slot), size, snapshots };
    }),
    cards: machine.cards.map(({ network, mac }) => {
      return { network, mac, to: Object.hasOwn(networks, network) ? networks[network] : undefined };
    }),
    findings: [...ofOtherCopies, ...findings, ...source.findings],
  };
  return { result, xml, folder };
}

function mustHavePortGroups({ name, cards }: Machine, chosen: readonly string[]): void {
  const used = [...new Set(cards.map(({ network }) => network))];
  const unknown = chosen.find((network) => !used.includes(network));
  if (unknown === undefined) return;
  throw new MinimeError({
    kind: 'invalid-input',
    message: `${name} has no network card on "${unknown}".`,
    remedy: used.length === 0 ? 'It has none at all.' : `Its cards are on "${used.join('", "')}".`,
  });
}

const asBootDisk = ({ size, overlay }: SourceDisk): BootDisk => ({
  size,
  read: async (offset, length) => {
    const data = Buffer.alloc(length);
    await overlay(data, offset);
    return data;
  },
});

const loaderFor = async ({ firmware, vm }: ImportedVm, disk: SourceDisk | undefined) =>
  firmware === 'efi' && disk !== undefined ? await fallbackLoader(asBootDisk(disk), vm.name) : undefined;

/** All disks get their names together, or none does. Resolves with what was changed in them. */
async function copyDisks(
  images: Images,
  { disks }: ForeignVm,
  { result, folder }: Plan,
  { signal, onProgress, mustBeUnchanged }: ImportOptions & { mustBeUnchanged: () => Promise<void> },
): Promise<Finding[]> {
  const total = disks.reduce((sum, { size, checkedBytes }) => sum + size + checkedBytes, 0);
  const findings: Finding[] = [];
  let read = 0;
  const files = result.disks.map(({ path, target }, index) => ({
    path: images.at(path),
    target,
    disk: disks[index],
  }));
  await makeFiles(files, async ({ target, disk }, path) => {
    const onRead = (bytes: number): void => {
      read += bytes;
      onProgress({ disk: target, share: Math.min(1, read / total), read });
    };
    await disk?.use({ signal, onRead, scratchFolder: images.at(folder) }, async (content) => {
      const to = { path, format: images.vmFormat };
      await copyDisk(content, { images, to }, { signal, onRead });
      const loader = await loaderFor(result, content);
      await writePatches(images, to, loader?.patches);
      if (loader !== undefined) findings.push(loader.finding);
    });
    await mustBeUnchanged();
  });
  return findings;
}

/**
 * Makes a VM of this host from the files of a VMware VM, which stay as they are. It is left off. If this rejects, nothing
 * of it remains.
 */
export async function importVm(place: Place, wanted: VmImport, options: ImportOptions): Promise<ImportedVm> {
  const { host, images } = place;
  const { signal, preview = false, newUuid = randomUUID() } = options;
  return await withSource(images.at(wanted.path), signal, async (source, mustBeUnchanged) => {
    const plan = await planOf(place, source, wanted, newUuid);
    const { result, xml } = plan;
    if (preview) {
      for (const { content } of source.disks) {
        const loader = await loaderFor(result, content);
        if (loader !== undefined) result.findings.push(loader.finding);
      }
      return result;
    }
    await images.forVms?.mustReach(xml, images.at(plan.folder));
    const changes = await copyDisks(images, source, plan, { ...options, mustBeUnchanged });
    const paths = result.disks.map(({ path }) => path);
    await handOverFor(place, { uuid: result.vm.uuid, xml, paths, before: [] }, async () => {
      signal.throwIfAborted();
      // Again after hours of copying: a definition would replace one with the same UUID.
      await mustBeNew(host, result.vm);
      await defineImported(host, result.vm, xml);
    });
    const { obstacles, notes } = await trialStart(host, result.vm.uuid, signal);
    const untried = notes.map((title): Finding => ({ id: 'vm-not-proved', severity: 'info', title }));
    return { ...result, findings: [...result.findings, ...changes, ...untried], obstacles };
  });
}
