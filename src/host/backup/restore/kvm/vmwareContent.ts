import { inSentences } from '../../../../contract/finding.ts';
import { attribute, change, child, writeXml, type XmlElement } from '../../../../util/xml.ts';
import { domainOf, targetsOf } from '../../../../vmware/domain.ts';
import { type Machine, machineOf } from '../../../../vmware/machine.ts';
import { parseVmx } from '../../../../vmware/vmx.ts';
import { type FitOptions } from '../../../adapters/linux/libvirt/fit/fit.ts';
import { libvirtPaths } from '../../../adapters/linux/libvirt/paths.ts';
import { networksOf } from '../../../cluster/vmware-access/settings.ts';
import type { Host } from '../../../host.ts';
import type { VmContent } from '../../../ports/hypervisor.ts';
import { type NamedVm } from '../../../store/register/entry.ts';
import { type Image } from '../../images/image.ts';
import { type Images } from '../../images/images.ts';
import type { Source } from '../../targets/repository/images/readChecked.ts';
import { type Point, readPointFile, storedDisk } from '../../targets/repository/points/points.ts';
import type { Patches } from '../patches.ts';
import { storedDomain } from './definition.ts';
import { contentOf } from './pointContent.ts';
import { fallbackLoader } from './uefi/fallbackLoader.ts';

/** The VM of a point, as this host can run it. */
export interface ContentHere {
  content: VmContent;
  /** What its disks need to boot here, by target. */
  patches: ReadonlyMap<string, Patches | undefined>;
  /** What differs from the VM that was backed up, in sentences. */
  notes: string[];
}

const vmxOf = ({ manifest }: Point) => manifest.files.find(({ path }) => path === 'vmware/vm.vmx');

export const isOfVmware = (point: Point): boolean => vmxOf(point) !== undefined;

interface ReadableDisk {
  target: string;
  size: number;
  open(): Promise<Pick<Image, 'read' | 'close'>>;
}

async function loadersOf(disks: readonly ReadableDisk[], { firmware, name }: Machine) {
  const loaders = [];
  for (const disk of firmware === 'efi' ? disks : []) {
    const reader = await disk.open();
    try {
      const loader = await fallbackLoader(
        { size: disk.size, read: (at, length) => reader.read(at, length) },
        name,
      );
      if (loader !== undefined) loaders.push({ ...loader, target: disk.target });
    } finally {
      await reader.close();
    }
  }
  return loaders;
}

/** Every restore and test boot gets its VM from here. `lostKvm`: it was made for KVM, and is emulated on this host. */
export async function contentHere(
  host: Host,
  source: Omit<Source, 'signal'>,
  { isTest = false, basicHardware, presentXml, keepsTuning = isTest }: FitOptions & { isTest?: boolean } = {},
): Promise<ContentHere & { lostKvm: boolean }> {
  const found = await contentForKvm(host, source, isTest);
  const fitted = await source.images.forVms?.fit(found.content, { basicHardware, keepsTuning, presentXml });
  if (fitted === undefined) return { ...found, lostKvm: false };
  const [before, after] = [found, fitted].map(({ content }) => attribute(storedDomain(content.xml), 'type'));
  return {
    ...found,
    content: fitted.content,
    notes: [...found.notes, ...fitted.notes],
    lostKvm: before !== after,
  };
}

/**
 * A VMware VM is translated again: its `domain.xml` was made for no particular host, and with the networks of that day.
 * `isTest`: a test boot has no network, and finds out by itself whether KVM works.
 */
async function contentForKvm(
  host: Host,
  source: Omit<Source, 'signal'>,
  isTest: boolean,
): Promise<ContentHere> {
  const { point, points, images } = source;
  const stored = await contentOf(point);
  const file = vmxOf(point);
  if (file === undefined) return { content: stored, patches: new Map(), notes: [] };
  const disks = point.manifest.disks.map((disk) => ({
    ...disk,
    open: () => point.repository.openDisk(storedDisk(points, point, disk)),
  }));
  return await translatedVmx({ host, images }, await readPointFile(point, file.path, file.sha256), {
    vm: point.manifest.vm,
    disks,
    isTest,
  });
}

export async function translatedVmx(
  { host, images }: { host: Host; images: Images },
  vmx: Buffer,
  { vm, disks, isTest }: { vm: NamedVm; disks: readonly ReadableDisk[]; isTest: boolean },
): Promise<ContentHere> {
  const machine = { ...machineOf(parseVmx(vmx)), ...vm };
  const targets = targetsOf(machine);
  const { xml, findings } = domainOf(machine, {
    networks: isTest ? {} : await networksOf(host),
    pathOf: (slot) => `${libvirtPaths.images}/${vm.name}-${targets.get(slot)}.qcow2`,
    format: 'qcow2',
    ...(await images.forVms?.abilities({ assumeKvm: isTest })),
  });
  // A disk that the backup has left out exists only on VMware.
  const disk = (one: XmlElement): XmlElement | undefined =>
    attribute(one, 'device') !== 'disk' ||
    disks.some(({ target }) => target === attribute(child(one, 'target'), 'dev'))
      ? one
      : undefined;
  const domain = change(storedDomain(xml), { devices: (devices) => change(devices, { disk }) });
  const loaders = await loadersOf(disks, machine);
  return {
    content: { xml: writeXml(domain), tpm: [] },
    patches: new Map(loaders.map(({ target, patches }) => [target, patches])),
    notes: [...(isTest ? [] : findings), ...loaders.map(({ finding }) => finding)].map(inSentences),
  };
}
