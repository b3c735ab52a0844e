import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { attribute, children, parseXml, text, type XmlElement } from '../../../../../../util/xml.ts';
import { paths, ports, selectors, table } from '../table.ts';

const pathTypes = ['absFilePath', 'absDirPath', 'filePath', 'dirPath', 'vmwarePath'];
/** These repeat `source`, or exist only while a VM runs. */
const notWalked = ['backingStore', 'mirror', 'dataStore', 'privateData'];

interface Part {
  kind: 'element' | 'attribute' | 'value' | 'ref';
  name: string;
  node: XmlElement;
}

/** libvirt's RELAX NG schema of a domain. */
export class Schema {
  readonly #defines = new Map<string, XmlElement[]>();

  constructor(folder: string) {
    const files = new Set(['domain.rng']);
    for (const file of files) {
      const grammar = parseXml(readFileSync(join(folder, file), 'utf8'), 'grammar');
      const includes = children(grammar, 'include');
      for (const one of includes) files.add(attribute(one, 'href'));
      for (const define of [grammar, ...includes].flatMap((one) => children(one, 'define'))) {
        const name = attribute(define, 'name');
        this.#defines.set(name, [...(this.#defines.get(name) ?? []), define]);
      }
    }
  }

  get domain(): XmlElement[] {
    return this.named(this.#defines.get('domain') ?? [], 'element', 'domain');
  }

  /** What a pattern may consist of, through all choices and references, down to the next elements and attributes. */
  parts(nodes: readonly XmlElement[], open: readonly string[] = []): Part[] {
    return nodes.flatMap((parent) =>
      children(parent).flatMap((node): Part[] => {
        const [kind, name] = [node.tag, attribute(node, 'name')];
        if (kind === 'element' || kind === 'attribute') return [{ kind, name, node }];
        if (kind === 'value') return [{ kind, name: text(node), node }];
        if (kind !== 'ref') return this.parts([node], open);
        const inner = open.includes(name) ? [] : this.parts(this.#defines.get(name) ?? [], [...open, name]);
        return [{ kind, name, node }, ...inner];
      }),
    );
  }

  named(nodes: readonly XmlElement[], kind: Part['kind'], name: string): XmlElement[] {
    return this.parts(nodes).flatMap((part) => (part.kind === kind && part.name === name ? [part.node] : []));
  }

  names(nodes: readonly XmlElement[], kind: Part['kind']): string[] {
    return [
      ...new Set(
        this.parts(nodes).flatMap((part) => (part.kind === kind && part.name !== '' ? part.name : [])),
      ),
    ];
  }

  /** `place`: "backend/@model". */
  valuesAt(nodes: readonly XmlElement[], place: string): string[] {
    const found = place
      .split('/')
      .reduce(
        (at, step) =>
          step.startsWith('@') ? this.named(at, 'attribute', step.slice(1)) : this.named(at, 'element', step),
        nodes,
      );
    return this.names(found, 'value');
  }

  /** The places in an element at which the schema expects a path. */
  pathsIn(nodes: readonly XmlElement[], place: string): string[] {
    const isPath = (some: readonly XmlElement[]): boolean =>
      this.names(some, 'ref').some((name) => pathTypes.includes(name));
    return [
      ...(isPath(nodes) ? [place] : []),
      ...this.names(nodes, 'attribute').flatMap((name) =>
        isPath(this.named(nodes, 'attribute', name)) ? `${place}@${name}` : [],
      ),
      ...this.names(nodes, 'element')
        .filter((name) => !notWalked.includes(name))
        .flatMap((name) => this.pathsIn(this.named(nodes, 'element', name), `${place}/${name}`)),
    ];
  }
}

/** Walks the schemas in `folder`: every element, every device with each kind of source, and every path. */
export function missingInTable(folder: string): { walked: string[]; missing: string[] } {
  const schema = new Schema(folder);
  const { domain } = schema;
  const below = (nodes: XmlElement[]): [string, XmlElement[]][] =>
    schema.names(nodes, 'element').map((name) => [name, schema.named(nodes, 'element', name)]);
  const devices = below(schema.named(domain, 'element', 'devices'));
  const isPort = (name: string): boolean => (ports as readonly string[]).includes(name);
  const rows = [
    ...below(domain).map(([name]) => `domain/${name}`),
    ...below(schema.named(domain, 'element', 'os')).map(([name]) => `os/${name}`),
    ...devices.flatMap(([name, nodes]) => {
      const kinds = (prefix: string, place: string): string[] =>
        schema.valuesAt(nodes, place).map((kind) => `${prefix}:${kind}`);
      if (isPort(name)) return kinds('port', '@type');
      const [place] = selectors[name] ?? [];
      return place === undefined
        ? [name]
        : [...kinds(name, place), ...(name === 'disk' ? kinds('protocol', 'source/@protocol') : [])];
    }),
  ];
  const places = [
    ...below(domain).filter(([name]) => name !== 'devices' && name !== 'metadata'),
    ...devices,
  ].flatMap(([name, nodes]) => schema.pathsIn(nodes, isPort(name) ? 'port' : name));
  const missing = [...rows.filter((key) => !table.has(key)), ...places.filter((place) => !paths.has(place))];
  return { walked: [...rows, ...places], missing: [...new Set(missing)] };
}
