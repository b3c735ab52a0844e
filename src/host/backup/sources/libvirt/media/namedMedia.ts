import {
  attribute,
  child,
  element,
  findAll,
  text,
  withAttributes,
  withChildren,
  without,
  withText,
  type XmlElement,
} from '../../../../../util/xml.ts';
import { describeDisk, pathOf } from '../../../../adapters/linux/libvirt/definitions/disk.ts';
import type { VmSource } from '../../../../ports/hypervisor.ts';

/*
 * Finds the media of a VM: all files besides its disks that the guest or its firmware reads at a start. Source: the
 * paths in libvirt's domaincommon.rng, and the options of QEMU that its `<commandline>` is commonly used for. Pure.
 */

export interface Medium {
  /** The target of its drive, or a word such as `kernel` or `fwcfg0`. */
  name: string;
  /** `boot`: kernel and initrd, which fit only each other. `option`: libvirt does not know that QEMU opens it. */
  kind: 'drive' | 'boot' | 'option' | 'other';
  /** What it is, to follow "it is". */
  what: string;
  source: VmSource;
  isWritable?: boolean;
  /** Why it cannot be kept, whatever its size. */
  obstacle?: string | undefined;
  /** The element that names it. */
  element: XmlElement;
  /** Returns that element with another file. */
  moved(path: string): XmlElement;
}

const bootFiles = {
  kernel: 'the kernel that the VM boots directly',
  initrd: 'the initrd of that kernel',
  dtb: 'the device tree of that kernel',
  shim: 'the shim that loads that kernel',
};

export function mediaIn(domain: XmlElement): Medium[] {
  const os = child(domain, 'os');
  const below = (parent: string, tag: string): XmlElement[] =>
    findAll(domain, (one) => one.tag === parent).flatMap((each) =>
      each.children.filter((one) => one.tag === tag),
    );
  const numbered = (name: string, what: string, all: XmlElement[], held: typeof inText): Medium[] =>
    all.map((one, index) => ({ name: `${name}${index}`, kind: 'other', what, ...held(one) }));
  const files: Medium[] = [
    ...Object.entries(bootFiles).flatMap(([name, what]) => {
      const one = child(os, name);
      return one === undefined ? [] : { name, kind: 'boot' as const, what, ...inText(one) };
    }),
    ...numbered('acpi', 'an ACPI table', below('acpi', 'table'), inText),
    ...numbered('fwcfg', 'a file for fw_cfg, such as an Ignition config', below('sysinfo', 'entry'), inFile),
    ...numbered(
      'rom',
      'the ROM of a device',
      [...below('interface', 'rom'), ...below('hostdev', 'rom')],
      inFile,
    ),
    ...numbered('firmware', 'firmware of its own', below('os', 'loader'), inText).map((medium) => ({
      ...medium,
      obstacle: 'for which a restore takes that of the host if it is missing',
    })),
    ...inOptions(domain),
  ];
  // What lies below /usr belongs to a package.
  const own = files.filter(({ source }) => /^\/(?!usr\/(?!local\/))/.test(pathOf(source) ?? ''));
  return [...below('devices', 'disk').flatMap(inDrive), ...own];
}

type Held = Pick<Medium, 'source' | 'element' | 'moved'>;

const inText = (one: XmlElement): Held => ({
  source: { kind: 'file', path: text(one) },
  element: one,
  moved: (path) => withText(one, path),
});

const inFile = (one: XmlElement): Held => ({
  source: { kind: 'file', path: attribute(one, 'file') },
  element: one,
  moved: (file) => withAttributes(one, { file }),
});

function inDrive(one: XmlElement): Medium[] {
  const { target, device, source, format, encryption, isReadOnly } = describeDisk(one);
  if ((device !== 'cdrom' && device !== 'floppy') || source === undefined) return [];
  const obstacles = [
    [format !== 'raw', `in the format ${format}, and only raw ones are kept`],
    [encryption !== undefined, 'that is encrypted'],
    [child(one, 'source', 'slices') !== undefined, 'that is only a part of its file'],
    [/^\/dev\/(sr\d|fd\d|cdrom|dvd)/.test(pathOf(source) ?? ''), 'in a drive of the host'],
  ] as const;
  const bare = withAttributes(without(one, 'source', 'backingStore', 'auth'), { type: 'file' });
  return [
    {
      name: target,
      kind: 'drive',
      what: device === 'cdrom' ? 'a CD' : 'a floppy',
      source,
      isWritable: device === 'floppy' && !isReadOnly,
      obstacle: obstacles.find(([applies]) => applies)?.[1],
      element: one,
      moved: (file) => withChildren(bare, element('source', { file })),
    },
  ];
}

/** QEMU doubles a comma within a value. */
const fileInOption = /(?<=^file=|,file=)(?:[^,]|,,)+/;

/** The documentation of Fedora CoreOS and Flatcar passes the Ignition config in this way. */
function inOptions(domain: XmlElement): Medium[] {
  const options = domain.children
    .filter(({ tag }) => tag.endsWith(':commandline'))
    .flatMap((one) => one.children);
  const values = options.map((one) => attribute(one, 'value'));
  return options.flatMap((one, index): Medium[] => {
    const [option = '', value = ''] = [values[index - 1], values[index]];
    const [path] = fileInOption.exec(value) ?? [];
    if (path === undefined || !/^--?(fw_cfg|acpitable|smbios)$/.test(option)) return [];
    const moved = (to: string): XmlElement =>
      withAttributes(one, { value: value.replace(fileInOption, () => to.replaceAll(',', ',,')) });
    const source = { kind: 'file', path: path.replaceAll(',,', ',') } as const;
    const what = `the file of QEMU's option ${option}`;
    return [{ name: `option${index}`, kind: 'option', what, source, element: one, moved }];
  });
}

/** Returns the definition in which some media are other files. `pathFor`: undefined for a medium that stays. */
export function withMediaMoved(
  domain: XmlElement,
  pathFor: (medium: Medium) => string | undefined,
): XmlElement {
  const moves = new Map<XmlElement, XmlElement>();
  for (const medium of mediaIn(domain)) {
    const path = pathFor(medium);
    if (path !== undefined) moves.set(medium.element, medium.moved(path));
  }
  const visit = (one: XmlElement): XmlElement =>
    moves.get(one) ?? { ...one, children: one.children.map(visit) };
  return moves.size === 0 ? domain : visit(domain);
}
