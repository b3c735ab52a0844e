import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { MinimeError } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import type { ImportedVm, VmImport } from '../../../contract/vmware/vmImport.ts';
import { domainName, domainOf, targetsOf } from '../../../vmware/domain.ts';
import type { Machine } from '../../../vmware/machine.ts';
import { networksOf } from '../../cluster/vmware-access/settings.ts';
import type { Host } from '../../host.ts';
import { readdir } from '../../util/files.ts';
import type { Images } from '../images/images.ts';
import { fileExists, noFolder } from '../restore/diskFiles.ts';
import { firmwareFor, type Seen } from './firmware.ts';
import type { ForeignDisk, ForeignVm } from './foreignVm.ts';
import { isUuidInUse, mustBeNew } from './mustBeNew.ts';

export interface Place {
  host: Host;
  images: Images;
}

export interface Plan {
  name: string;
  folder: string;
  /** The disk that it boots from comes first. */
  files: { disk: ForeignDisk; target: string; path: string; isMedium: boolean }[];
  /** A packed disk shows which firmware it needs only while it is copied. */
  firmware: (seen: Seen) => Machine['firmware'];
  outcome: (seen: Seen, identity?: Identity) => { result: ImportedVm; xml: string };
}

interface Identity {
  vm: ImportedVm['vm'];
  cards: Machine['cards'];
  findings: Finding[];
}

/** Who the VM is if it is defined now. Rejects if another VM is in its way. */
export async function identityOf(
  host: Host,
  original: Machine,
  wanted: VmImport,
  newUuid: string,
): Promise<Identity> {
  const isRepeated =
    wanted.asCopy !== true &&
    original.mayBeCopied === true &&
    original.uuid !== undefined &&
    (await isUuidInUse(host, original.uuid));
  const asCopy = wanted.asCopy === true || isRepeated;
  // A console passes on the UUID of its preview, at which that of the files may still have been free.
  const other = newUuid === original.uuid ? randomUUID() : newUuid;
  const vm = {
    uuid: (asCopy ? undefined : original.uuid) ?? other,
    name: domainName(wanted.name ?? original.name),
  };
  return {
    vm,
    cards: original.cards.map((card) => (asCopy ? { ...card, mac: undefined } : card)),
    findings: [...(await mustBeNew(host, vm)), ...(isRepeated ? [becomesCopy(vm.name)] : [])],
  };
}

/** What the VM becomes on this host. Changes nothing. */
export async function planOf(
  { host, images }: Place,
  source: ForeignVm,
  wanted: VmImport,
  newUuid: string,
): Promise<Plan> {
  const { folder, unconnected = [] } = wanted;
  const {
    name: named = source.machine.name,
    memory = source.machine.memory,
    vcpus = source.machine.vcpus,
  } = wanted;
  const machine: Machine = { ...source.machine, name: named, memory, vcpus };
  if (wanted.bus !== undefined && source.isBareDisk !== true) throw hasOwnBus(named);
  const obstacle = machine.findings.find(({ severity }) => severity === 'error');
  if (obstacle !== undefined)
    throw new MinimeError({ kind: 'unsupported', message: obstacle.title, remedy: obstacle.remedy });
  mustHavePortGroups(machine, [...Object.keys(wanted.networks ?? {}), ...unconnected]);
  const planned = await identityOf(host, machine, wanted, newUuid);
  const { name } = planned.vm;
  const drives = [...source.disks, ...source.media];
  const [format, targets] = [images.vmFormat, targetsOf({ disks: drives })];
  const isMedium = (slot: string): boolean => source.media.some((one) => one.slot === slot);
  const fileOf = (slot: string): string => `${name}-${targets.get(slot)}.${isMedium(slot) ? 'iso' : format}`;
  const pathOf = (slot: string): string => join(folder, fileOf(slot));
  const present = await readdir(images.at(folder)).catch(noFolder(folder));
  const taken = drives.find(({ slot }) => present.includes(fileOf(slot)));
  if (taken !== undefined) throw fileExists(pathOf(taken.slot));
  const networks = Object.fromEntries(
    Object.entries({ ...(await networksOf(host)), ...wanted.networks }).filter(
      ([group]) => !unconnected.includes(group),
    ),
  );
  const options = { networks, pathOf, format, ...(await images.forVms?.abilities()) };
  const shown = ({ slot, size, snapshots, files }: ForeignDisk): ImportedVm['disks'][number] => {
    return { slot, target: targets.get(slot) ?? '', path: pathOf(slot), size, snapshots, files };
  };
  const outcome: Plan['outcome'] = (seen, { vm, cards, findings: ofOtherCopies } = planned) => {
    const { firmware, findings: ofFirmware } = firmwareFor(machine, wanted.firmware, seen);
    const secureBoot = machine.secureBoot && firmware === 'efi';
    const { xml, findings } = domainOf({ ...machine, uuid: vm.uuid, cards, firmware, secureBoot }, options);
    const result: ImportedVm = {
      vm,
      memory: machine.memory,
      vcpus: machine.vcpus,
      firmware,
      ...(source.isBareDisk === true ? { isBareDisk: true } : {}),
      disks: source.disks.map(shown),
      ...(source.media.length === 0 ? {} : { media: source.media.map(shown) }),
      cards: cards.map(({ network, mac }) => {
        return { network, mac, to: Object.hasOwn(networks, network) ? networks[network] : undefined };
      }),
      findings: [...ofOtherCopies, ...ofFirmware, ...findings, ...source.findings],
    };
    return { result, xml };
  };
  const files = drives
    .map((disk) => ({ ...shown(disk), disk, isMedium: isMedium(disk.slot) }))
    .sort((a, b) => Number(b.slot === machine.bootDisk) - Number(a.slot === machine.bootDisk));
  return {
    name,
    folder,
    files,
    outcome,
    firmware: (seen) => firmwareFor(machine, wanted.firmware, seen).firmware,
  };
}

const hasOwnBus = (name: string): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: `The files of ${name} say which controllers its disks are on.`,
    remedy: 'Choose a bus only for a disk image that comes by itself.',
  });

const becomesCopy = (name: string): Finding => ({
  id: 'vmware-imported-as-copy',
  severity: 'warning',
  subject: name,
  title: `${name} gets a new UUID and new MAC addresses.`,
  cause: 'Another VM has the UUID that its files name. They were probably imported before.',
});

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
