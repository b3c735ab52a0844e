import { XMLParser } from 'fast-xml-parser';
import { note, switches } from '../host.ts';
import { Fault, type Fields, normal, type Ref, ref, type Value } from '../values.ts';

const entities: Record<string, string> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&apos;',
};
export const escaped = (text: string): string => text.replace(/[&<>"']/g, (letter) => entities[letter] ?? '');

/** Fields that the schema declares as `anyType`. */
const anyFields = ['val', 'value', 'result'];

export const fieldsXml = (fields: Fields): string =>
  Object.entries(fields)
    .map(([name, value]) => toXml(name, value, anyFields.includes(name)))
    .join('');

export function toXml(name: string, given: Value | undefined, typed = false): string {
  if (given === undefined) return '';
  const value = normal(given);
  const element = (content: string, type: string | undefined, more = ''): string =>
    `<${name}${more}${type === undefined ? '' : ` xsi:type="${type}"`}>${content}</${name}>`;
  switch (value.kind) {
    case 'simple':
      return element(escaped(value.text), typed ? value.type : undefined);
    case 'ref':
      return element(
        escaped(value.id),
        typed ? 'ManagedObjectReference' : undefined,
        ` type="${value.type}"`,
      );
    case 'data':
      return element(fieldsXml(value.fields), typed || value.derived ? value.type : undefined);
    case 'list':
      if (!typed) return value.items.map((item) => toXml(name, item)).join('');
      return element(
        value.items.map((item) => toXml(value.type, item, true)).join(''),
        `ArrayOf${value.type}`,
      );
    case 'fault': {
      const fault = `<fault xsi:type="${value.type}">${fieldsXml(value.fields)}</fault>`;
      return element(
        fault + toXml('localizedMessage', value.message),
        typed ? 'LocalizedMethodFault' : undefined,
      );
    }
  }
}

/** A request that a real host would not understand either, or that this one does not know. */
export function invalidRequest(why: string): Fault {
  note('refused', why);
  return new Fault('InvalidRequest', why);
}

type Parsed = Record<string, unknown> & { ':@'?: Record<string, string>; '#text'?: string };

const parser = new XMLParser({
  preserveOrder: true,
  ignoreAttributes: false,
  attributeNamePrefix: '',
  ignoreDeclaration: true,
  parseTagValue: false,
  trimValues: false,
  htmlEntities: true,
});

const localName = (name: string): string => name.replace(/.*:/, '');

/** An element of a request. */
export class Element {
  readonly name: string;
  readonly namespace: string | undefined;
  readonly text: string;
  readonly children: Element[];
  /** Its `xsi:type`. */
  readonly type: string | undefined;
  readonly #refType: string | undefined;

  private constructor(parsed: Parsed, outer: Record<string, string>) {
    const tag = Object.keys(parsed).find((key) => key !== ':@') ?? '';
    const attributes = parsed[':@'] ?? {};
    const scope = { ...outer, ...attributes };
    const namespaceOf = (name: string): string | undefined =>
      scope[name.includes(':') ? `xmlns:${name.split(':')[0]}` : 'xmlns'];
    const content = parsed[tag] as Parsed[];
    const isType = (key: string): boolean =>
      key.endsWith(':type') && namespaceOf(key) === 'http://www.w3.org/2001/XMLSchema-instance';
    const type = Object.entries(attributes).find(([key]) => isType(key))?.[1];
    this.name = localName(tag);
    this.namespace = namespaceOf(tag);
    this.text = content.map((part) => part['#text'] ?? '').join('');
    this.children = content.filter((part) => !('#text' in part)).map((part) => new Element(part, scope));
    this.type = type === undefined ? undefined : localName(type);
    this.#refType = attributes.type;
  }

  static parse(xml: string): Element {
    try {
      const root = (parser.parse(xml, true) as Parsed[]).find((part) => !('#text' in part));
      return new Element(root ?? {}, {});
    } catch (error) {
      throw invalidRequest(`Error parsing the request: ${String(error)}`);
    }
  }

  /** `shape`: its children as in the schema, such as `obj skip? selectSet*`. */
  expect(shape: string): this {
    const parts = shape.split(' ').filter((part) => part !== '');
    const order = parts.map((part) => part.replace(/\W/, ''));
    const names = this.children.map(({ name }) => name);
    if (!switches.argumentOrderMatters) names.sort((one, other) => order.indexOf(one) - order.indexOf(other));
    const pattern = new RegExp(`^${parts.map((part) => part.replace(/\w+/, '(<$&>)')).join('')}$`);
    if (pattern.test(names.map((name) => `<${name}>`).join(''))) return this;
    throw invalidRequest(`Error parsing ${this.name}: expected "${shape}", found "${names.join(' ')}"`);
  }

  all(name: string): Element[] {
    return this.children.filter((child) => child.name === name);
  }

  maybe(name: string): Element | undefined {
    return this.all(name)[0];
  }

  one(name: string): Element {
    const child = this.maybe(name);
    if (child === undefined) throw invalidRequest(`Required parameter ${name} is missing`);
    return child;
  }

  get ref(): Ref {
    if (this.#refType === undefined) throw invalidRequest(`${this.name} has no attribute "type"`);
    return ref(this.#refType, this.text);
  }

  get number(): number {
    if (!/^-?\d+$/.test(this.text)) throw invalidRequest(`Error parsing ${this.name} as a number`);
    return Number(this.text);
  }

  get flag(): boolean {
    if (!/^(true|false|0|1)$/.test(this.text))
      throw invalidRequest(`Error parsing ${this.name} as a boolean`);
    return this.text === 'true' || this.text === '1';
  }
}
