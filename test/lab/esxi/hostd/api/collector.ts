import { randomUUID } from 'node:crypto';
import { changed, nextChange, note, switches } from '../host.ts';
import {
  type Data,
  data,
  Fault,
  type Fields,
  invalidArgument,
  list,
  normal,
  type Ref,
  simple,
  type Value,
} from '../values.ts';
import { notAuthenticated, type Session } from './sessions.ts';
import { type Element, invalidRequest, toXml } from './xml.ts';

const entities = [
  'VirtualMachine',
  'HostSystem',
  'Datastore',
  'Network',
  'Folder',
  'Datacenter',
  'ComputeResource',
];

export const isA = ({ type }: Ref, wanted: string): boolean =>
  type === wanted || (wanted === 'ManagedEntity' && entities.includes(type));

/** Paths do not lead into arrays or through references. */
function valueAt(properties: Fields, path: string): Value | undefined {
  let value: Value | undefined = data('', properties);
  for (const name of path.split('.')) {
    if (value === undefined) return undefined;
    const holder = normal(value);
    if (holder.kind !== 'data' || !Object.hasOwn(holder.fields, name)) {
      note('refused', `unknown property ${path}`);
      throw new Fault('InvalidProperty', '', { name: path });
    }
    value = holder.fields[name];
  }
  return value;
}

interface Step {
  name: string | undefined;
  /** Undefined if it only names another step. */
  through: { type: string; path: string; skip: boolean; next: Step[] } | undefined;
}

interface Spec {
  wanted: { type: string; all: boolean; paths: string[] }[];
  starts: { object: Ref; skip: boolean; next: Step[] }[];
  named: Map<string | undefined, Step>;
}

function parseSpec(element: Element): Spec {
  element.expect('propSet+ objectSet+ reportMissingObjectsInResults?');
  const named: Spec['named'] = new Map();
  const steps = (parent: Element): Step[] =>
    parent.all('selectSet').map((select) => {
      const name = select.maybe('name')?.text;
      select.expect(select.type === 'TraversalSpec' ? 'name? type path skip? selectSet*' : 'name');
      if (select.type !== 'TraversalSpec') return { name, through: undefined };
      const type = select.one('type').text;
      const path = select.one('path').text;
      const step = {
        name,
        through: { type, path, skip: select.maybe('skip')?.flag ?? false, next: steps(select) },
      };
      named.set(name, step);
      return step;
    });
  const wanted = element.all('propSet').map((set) => ({
    type: set.expect('type all? pathSet*').one('type').text,
    all: set.maybe('all')?.flag ?? false,
    paths: set.all('pathSet').map(({ text }) => text),
  }));
  const starts = element.all('objectSet').map((set) => ({
    object: set.expect('obj skip? selectSet*').one('obj').ref,
    skip: set.maybe('skip')?.flag ?? false,
    next: steps(set),
  }));
  return { wanted, starts, named };
}

type Found = Map<string, { object: Ref; values: Map<string, Value | undefined> }>;

function collect(session: Session, { wanted, starts, named }: Spec): Found {
  const found: Found = new Map();
  const walked = new Map<Step, Set<string>>();
  const visit = (object: Ref, skip: boolean, next: readonly Step[]): void => {
    const key = `${object.type}:${object.id}`;
    const properties = session.find(object);
    if (properties === undefined) return;
    const sets = skip ? [] : wanted.filter(({ type }) => isA(object, type));
    const paths = sets.flatMap(({ all, paths }) => (all ? Object.keys(properties) : paths));
    if (sets.length > 0)
      found.set(key, { object, values: new Map(paths.map((path) => [path, valueAt(properties, path)])) });
    for (const given of next) {
      const step = given.through === undefined ? named.get(given.name) : given;
      if (step?.through === undefined) throw invalidArgument('selectSet');
      const seen = walked.get(step) ?? new Set<string>();
      if (!isA(object, step.through.type) || seen.has(key)) continue;
      walked.set(step, seen.add(key));
      const value = normal(valueAt(properties, step.through.path) ?? list('', []));
      for (const item of (value.kind === 'list' ? value.items : [value]).map(normal)) {
        if (item.kind !== 'ref') throw invalidRequest(`${step.through.path} holds no references`);
        visit(item, step.through.skip, step.through.next);
      }
    }
  };
  for (const { object, skip, next } of starts) visit(object, skip, next);
  return found;
}

/** The `ObjectContent`s for the `specSet`s of a call. */
export function retrieve(session: Session, call: Element): Data[] {
  return call.all('specSet').flatMap((element) => {
    const spec = parseSpec(element);
    const isPublic = spec.starts.every(({ object }) =>
      ['ServiceInstance', 'SessionManager'].includes(object.type),
    );
    if (session.user === undefined && !isPublic) {
      if (!switches.lapsedLoginLooksFine) throw notAuthenticated();
      return spec.starts.map(({ object }) => {
        const own = spec.wanted.filter(({ type }) => isA(object, type)).flatMap(({ paths }) => paths);
        const missing = (own.length > 0 ? own : ['view']).map((path) =>
          data('MissingProperty', { path, fault: notAuthenticated() }),
        );
        return data('ObjectContent', { obj: object, missingSet: list('MissingProperty', missing) });
      });
    }
    for (const { object } of spec.starts) session.require(object);
    return [...collect(session, spec).values()].map(({ object, values }) => {
      const set = [...values].flatMap(([name, val]) =>
        val === undefined ? [] : data('DynamicProperty', { name, val }),
      );
      return data('ObjectContent', { obj: object, propSet: list('DynamicProperty', set) });
    });
  });
}

export function page(session: Session, objects: Data[], size: number): Data | undefined {
  if (objects.length === 0) return undefined;
  const token = objects.length > size ? randomUUID() : undefined;
  if (token !== undefined) session.pages.set(token, { objects: objects.slice(size), size });
  return data('RetrieveResult', { token, objects: list('ObjectContent', objects.slice(0, size)) });
}

interface Filter {
  ref: Ref;
  spec: Spec;
  /** What the client was told: each value as XML. */
  told: Map<string, { object: Ref; values: Map<string, string> }>;
}

/** Reports changes. Always whole properties, which is right with `partialUpdates` too. */
class Collector {
  readonly #session: Session;
  #filters: Filter[] = [];
  #version = 0;
  #waiter: object | undefined;

  constructor(session: Session) {
    this.#session = session;
  }

  addFilter(element: Element): Ref {
    const spec = parseSpec(element);
    for (const { object } of spec.starts) this.#session.require(object);
    collect(this.#session, spec);
    const ref = this.#session.add('PropertyFilter', () => ({}));
    this.#filters.push({ ref, spec, told: new Map() });
    changed();
    return ref;
  }

  cancel(): void {
    this.#waiter = undefined;
    changed();
  }

  async wait(version: string, seconds: number | undefined, most: number): Promise<Data | undefined> {
    if (version === '') for (const { told } of this.#filters) told.clear();
    else if (version !== String(this.#version)) throw new Fault('InvalidCollectorVersion', '');
    this.cancel();
    const waiter = {};
    this.#waiter = waiter;
    let isOver = seconds === 0;
    const end = (): void => {
      isOver = true;
      changed();
    };
    const timer = seconds === undefined ? undefined : setTimeout(end, seconds * 1000);
    try {
      for (;;) {
        if (this.#session.user === undefined) throw notAuthenticated();
        if (this.#waiter !== waiter) throw new Fault('RequestCanceled', 'The task was canceled by a user.');
        this.#session.usedAt = Date.now();
        const updates = this.#updates(most);
        if (updates !== undefined || isOver) return updates;
        await nextChange();
      }
    } finally {
      clearTimeout(timer);
    }
  }

  #updates(most: number): Data | undefined {
    this.#filters = this.#filters.filter(({ ref }) => this.#session.own.has(ref.id));
    let count = 0;
    const filterSet = this.#filters.flatMap(({ ref, spec, told }) => {
      const now = collect(this.#session, spec);
      const objectSet: Data[] = [];
      const report = (kind: string, obj: Ref, changes: Data[]): number =>
        objectSet.push(
          data('ObjectUpdate', {
            kind: simple('ObjectUpdateKind', kind),
            obj,
            changeSet: list('PropertyChange', changes),
          }),
        );
      for (const [key, { object, values }] of now) {
        const before = told.get(key);
        const texts = new Map([...values].map(([path, value]) => [path, toXml('val', value, true)]));
        const changes = [...values]
          .filter(([path]) => texts.get(path) !== before?.values.get(path))
          .map(([name, val]) =>
            data('PropertyChange', { name, op: simple('PropertyChangeOp', 'assign'), val }),
          );
        if ((before !== undefined && changes.length === 0) || ++count > most) continue;
        report(before === undefined ? 'enter' : 'modify', object, changes);
        told.set(key, { object, values: texts });
      }
      for (const [key, { object }] of told) {
        if (now.has(key) || ++count > most) continue;
        report('leave', object, []);
        told.delete(key);
      }
      return objectSet.length === 0
        ? []
        : data('PropertyFilterUpdate', { filter: ref, objectSet: list('ObjectUpdate', objectSet) });
    });
    if (filterSet.length === 0) return undefined;
    const version = String(++this.#version);
    return data('UpdateSet', {
      version,
      filterSet: list('PropertyFilterUpdate', filterSet),
      truncated: count > most || undefined,
    });
  }
}

const collectors = new WeakMap<Session, Map<string, Collector>>();

export function collectorOf(session: Session, { id }: Ref): Collector {
  const own = collectors.get(session) ?? new Map<string, Collector>();
  const collector = own.get(id) ?? new Collector(session);
  collectors.set(session, own.set(id, collector));
  return collector;
}
