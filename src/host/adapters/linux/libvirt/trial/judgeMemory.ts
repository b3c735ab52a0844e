import type { TrialDevice, TrialObstacle } from '../../../../../contract/vm/trial.ts';
import { attribute, child, parseXml, type XmlElement } from '../../../../../util/xml.ts';
import { parseDomain } from '../definitions/domainXml.ts';
import { namesIn, textAt } from '../devices/sysfs.ts';

const defaultPageKib = 2048;
const kibIn: Readonly<Record<string, number>> = { KiB: 1, M: 1024, MiB: 1024, G: 2 ** 20, GiB: 2 ** 20 };

/** KiB per page that `<hugepages>` asks for. */
export function pageKibOf(huge: XmlElement): number {
  const page = child(huge, 'page');
  return Number(attribute(page, 'size')) * (kibIn[attribute(page, 'unit') || 'KiB'] ?? 1) || defaultPageKib;
}

const pagesFolder = '/sys/kernel/mm/hugepages';

const pagesOf = (kib: number): string => `huge pages of ${mib(kib * 1024)}`;

/** How many huge pages of each size this host has free. Those promised to running programs are not. */
export async function freePages(folder = pagesFolder): Promise<Map<string, number>> {
  const names = await namesIn(folder);
  const sizes = names.flatMap((name) => /^hugepages-(\d+)kB$/.exec(name)?.[1] ?? []);
  const count = async (kib: string, name: string): Promise<number> =>
    Number(await textAt(`${folder}/hugepages-${kib}kB/${name}`));
  const entries = sizes.map(async (kib): Promise<[string, number]> => {
    const [free, promised] = await Promise.all([count(kib, 'free_hugepages'), count(kib, 'resv_hugepages')]);
    return [pagesOf(Number(kib)), Math.max(0, free - promised)];
  });
  return new Map(await Promise.all(entries));
}

/**
 * Whether the memory of this host is enough for the VM, which a small trial VM cannot show. Of huge pages, as
 * many must be free, and they go to only one VM, like devices. Other memory changes all the time, so only a VM
 * that can never fit counts: the planner compares the rest. `total`: bytes of memory that this host has.
 */
export async function judgeMemory(
  xml: string,
  total: number,
  folder = pagesFolder,
): Promise<{ obstacles: TrialObstacle[]; devices: TrialDevice[] }> {
  const huge = child(child(parseXml(xml, 'domain'), 'memoryBacking'), 'hugepages');
  const { memory } = parseDomain(xml);
  if (huge === undefined)
    return { obstacles: memory <= total ? [] : [tooLittle(memory, total)], devices: [] };
  const kib = pageKibOf(huge);
  const size = kib * 1024;
  const needed = Math.max(1, Math.ceil(memory / size));
  const type = pagesOf(kib);
  // If it is missing, the kernel does not support pages of this size.
  const pages = { type, needed, free: (await freePages(folder)).get(type) ?? 0 };
  const tooFew: TrialObstacle = {
    title: 'too few free huge pages',
    cause: `The VM takes ${mib(memory)} in pages of ${mib(size)}; ${mib(pages.free * size)} are free.`,
    remedy: 'Reserve more huge pages there (vm.nr_hugepages), or stop using them in the VM.',
  };
  return { obstacles: pages.free < needed ? [tooFew] : [], devices: [pages] };
}

const tooLittle = (memory: number, total: number): TrialObstacle => ({
  title: 'too little memory',
  cause: `The VM has ${mib(memory)}, and that host only ${mib(total)} in all.`,
  remedy: 'Give the VM less memory, or that host more.',
});

const mib = (bytes: number): string => `${Math.ceil(bytes / 2 ** 20)} MiB`;
