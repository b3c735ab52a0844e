import { limits } from '../../contract/limits.ts';
import { children, parseAll, text, type XmlElement } from '../../util/xml.ts';
import { textOf, unreadable } from '../text.ts';
import { isHarmless } from './harmless.ts';

/** A line of a `.vmx`. */
export type Setting = readonly [key: string, value: string];

export const unreadableOvf = (cause: string): Error => unreadable('The .ovf file', cause);

export const isTrue = (value: string | undefined): boolean => /^(?:true|1)$/i.test(value ?? '');

/** Each writer chooses its own prefixes. */
const local = (name: string): string => name.slice(name.indexOf(':') + 1).slice(0, 100);

/** With one character too many, by which a finding can tell that it was cut. */
const limited = (value: string): string => value.trim().slice(0, limits.importValue.value + 1);

const synonyms = new Map([
  ['InstanceId', 'InstanceID'],
  ['StorageItem', 'Item'],
  ['EthernetPortItem', 'Item'],
]);

/** Elements that an attribute names: pairs of key and value, and the sections of OVF 0.9. */
const namedBy = new Map([
  ['Config', 'key'],
  ['ExtraDataItem', 'name'],
  ['GuestProperty', 'name'],
  ['VirtualSystemOtherConfigurationData', 'Name'],
  ['Section', 'type'],
  ['Content', 'type'],
]);

/** An element of an `.ovf` that remembers what was read of it, so that the rest can be named. */
export class Part {
  readonly tag: string;
  readonly text: string;
  /** What a finding calls it. */
  label: string;
  #parts: Part[];
  readonly #attributes: Map<string, string>;
  readonly #read = new Set<string>();
  #state: 'unread' | 'read' | 'settled' = 'unread';

  constructor(node: XmlElement) {
    const tag = local(node.tag);
    const attributes = Object.entries(node.attributes).filter(([name]) => !name.startsWith('xmlns'));
    this.#attributes = new Map(attributes.map(([name, value]) => [local(name), limited(value)]));
    this.#parts = children(node).map((one) => new Part(one));
    const key = namedBy.get(tag);
    const name = key === undefined ? synonyms.get(tag) : this.get(key).slice(0, 100);
    this.tag = (key === 'type' ? local(name ?? '').replace(/_Type$/, '') : name) || tag;
    this.text = key === undefined ? text(node) : this.get('value');
    this.label = this.tag;
  }

  /** An attribute. Empty if it is missing. */
  get(name: string): string {
    this.#read.add(name);
    return this.#attributes.get(name) ?? '';
  }

  /** Its children with this tag. Each stays unread until it is taken. */
  offered(tag: string): Part[] {
    return this.#parts.filter((one) => one.tag === tag);
  }

  /** Counts it as read, but not yet what is in it. */
  take(): this {
    if (this.#state === 'unread') this.#state = 'read';
    return this;
  }

  /** Nothing in it needs to be named: it does not apply, or has a finding of its own. */
  settle(): void {
    this.#state = 'settled';
  }

  all(tag: string): Part[] {
    return this.offered(tag).map((one) => one.take());
  }

  one(tag: string): Part | undefined {
    return this.#parts.find((one) => one.tag === tag)?.take();
  }

  /** The text of a child. Empty if it is missing. */
  field(tag: string): string {
    return this.one(tag)?.text ?? '';
  }

  /** Takes the children of `later` in place of its own with the same tags. */
  merge(later: Part): void {
    const tags = new Set(later.#parts.map(({ tag }) => tag));
    this.#parts = [...this.#parts.filter(({ tag }) => !tags.has(tag)), ...later.#parts];
    later.settle();
  }

  /** The names of what is in it, was not read, and is not known to be harmless. */
  unread(): string[] {
    const prefix = /^(?:Envelope|Virtual\w+|DiskSection|Hardware)$/.test(this.tag) ? '' : `${this.label}/`;
    const attributes = [...this.#attributes].flatMap(([name, value]) => {
      const path = `${this.tag}@${name}`;
      const isKnown = this.#read.has(name) || value === '' || [path, `${path}=${value}`].some(isHarmless);
      return isKnown ? [] : `${this.label}/${name}`;
    });
    const parts = this.#parts.flatMap((one) => {
      const path = `${this.tag}/${one.tag}`;
      // What is switched off is not missed, but on KVM every VM has ACPI.
      const isOff = one.#attributes.get('enabled') === 'false' && one.tag !== 'ACPI';
      if (one.#state === 'settled' || isHarmless(path) || isOff) return [];
      return one.#state === 'read' || isHarmless(`${path}=${one.text}`) ? one.unread() : prefix + one.label;
    });
    return [...attributes, ...parts];
  }
}

/** Throws `invalid-input`. */
export function envelopeOf(bytes: Uint8Array): Part {
  const document = textOf(bytes, 'The .ovf file', limits.ovfFile).text;
  const most = limits.ovfParts.value;
  if (document.split(/<[^/]|=\s*["']/, most + 2).length > most + 1)
    throw unreadableOvf(`It has more than ${most} elements and attributes.`);
  let envelope: XmlElement | undefined;
  try {
    envelope = parseAll(document, true).find(({ tag }) => local(tag) === 'Envelope');
  } catch {
    throw unreadableOvf('It is not well-formed XML, or nested too deeply.');
  }
  if (envelope === undefined) throw unreadableOvf('It has no <Envelope>.');
  return new Part(envelope);
}
