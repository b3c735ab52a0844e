import { isDeepStrictEqual } from 'node:util';
import { limits } from '../../../../../contract/limits.ts';
import type { VmwareState } from '../../../../../contract/vmware/vmwareState.ts';
import { coalesce } from '../../../../../util/queue.ts';
import { settle } from '../../../../../util/time.ts';
import { child, children, element, type XmlElement } from '../../../../../util/xml.ts';
import { garbled } from '../../wire/failures.ts';
import { objectSpec, propertySpec, retrieve } from './collector.ts';
import { assign, noObjects, type Objects, objectType, readers } from './properties.ts';
import { type Api, managerOf, type Session } from './session.ts';
import { Fault, field, isTrue, refField, refOf, valueOf } from './soap.ts';
import { stateOf } from './stateOf.ts';

/** VMware reports no changes of load. It measures this often. */
const loadMs = 20_000;
/** hostd also keeps old figures of free space, for up to half an hour. A snapshot can fill a datastore sooner. */
const spaceMs = { withOwnSnapshot: 5000, otherwise: 300_000 };
/** A datastore that hangs must not make the host look dead. */
const spaceWaitMs = 2000;
/** Keeps each answer small. */
const objectsAtOnce = 25;

const everything = Object.entries(readers).map(([type, paths]) => propertySpec(type, Object.keys(paths)));
/** Changes of these may go unreported. */
const unreported = [
  propertySpec('HostSystem', ['summary.quickStats', 'config.autoStart']),
  propertySpec('VirtualMachine', ['summary.quickStats', 'config.changeTrackingEnabled']),
  propertySpec('LicenseManager', ['licenses']),
];

/** Makes the host report changes to this login. Returns the `objectSet` of all that it reports. */
async function watch(session: Session): Promise<XmlElement[]> {
  const view = await session.call(
    'CreateContainerView',
    managerOf(session, 'viewManager'),
    refField('container', managerOf(session, 'rootFolder')),
    ...['HostSystem', 'VirtualMachine', 'Datastore', 'Network'].map((type) => field('type', type)),
    field('recursive', true),
  );
  const intoView = [field('type', 'ContainerView'), field('path', 'view'), field('skip', false)];
  const objects = [
    field('objectSet', [
      refField('obj', refOf(view)),
      field('skip', true),
      element('selectSet', { 'xsi:type': 'TraversalSpec' }, intoView),
    ]),
    objectSpec(managerOf(session, 'licenseManager')),
  ];
  const spec = field('spec', [...everything, ...objects]);
  try {
    await session.call(
      'CreateFilter',
      managerOf(session, 'propertyCollector'),
      spec,
      field('partialUpdates', false),
    );
  } catch (error) {
    // Each try would leave a view behind.
    void session.call('DestroyView', refOf(view)).catch(() => undefined);
    throw error;
  }
  return objects;
}

/** Applies an `ObjectUpdate`. False if it changes only a part of a property. */
export function applyUpdate(objects: Objects, update: XmlElement): boolean {
  const { type: given, id } = refOf(child(update, 'obj'));
  const type = objectType(given);
  if (type === undefined) return true;
  const kind = valueOf(update, 'kind');
  if (kind !== 'modify') objects[type].delete(id);
  if (kind === 'leave') return true;
  const isKnown = kind === 'enter' || objects[type].has(id);
  const isWhole = assign(objects, type, id, [
    ...children(update, 'changeSet').map((change): [string, XmlElement | undefined] => [
      valueOf(change, 'name'),
      child(change, 'val'),
    ]),
    ...children(update, 'missingSet').map((missing): [string, undefined] => [
      valueOf(missing, 'path'),
      undefined,
    ]),
  ]);
  return isKnown && isWhole;
}

/** The state of a host. After the first time, it costs one small call while nothing changes. */
export class Inventory {
  readonly #api: Api;
  readonly #ownPrefix: string;
  #objects = noObjects();
  #watched: { session: Session; objectSet: XmlElement[] } | undefined;
  /** Empty: the host is to tell everything. */
  #version = '';
  #state: VmwareState | undefined;
  #loadAt = 0;
  readonly #spaceAt = new Map<string, number>();
  readonly #unmeasured = new Set<string>();
  readonly #refreshOverSsh: ((name: string) => Promise<void>) | undefined;
  #isMeasuring = false;

  /** `refreshOverSsh`: has a datastore measured, by its name, where the API refuses that. */
  constructor(api: Api, ownPrefix: string, refreshOverSsh?: (name: string) => Promise<void>) {
    this.#refreshOverSsh = refreshOverSsh;
    this.#api = api;
    this.#ownPrefix = ownPrefix;
  }

  readonly state = coalesce(() => this.#api.use((session) => this.#read(session)));

  /** As of the last `state`. */
  get objects(): Objects {
    return this.#objects;
  }

  /** Makes the next `state` ask for what the host may not report. */
  doubt(): void {
    this.#loadAt = Number.NEGATIVE_INFINITY;
  }

  async #read(session: Session): Promise<VmwareState> {
    try {
      if (this.#watched?.session !== session) {
        this.#version = '';
        this.#watched = { session, objectSet: await watch(session) };
      }
      let hasChanged = await this.#update(session);
      if (await this.#measureSpace(session)) {
        await this.#update(session);
        hasChanged = true;
      }
      if (performance.now() - this.#loadAt >= loadMs) {
        await this.#readUnreported(session, this.#watched.objectSet);
        hasChanged = true;
      }
      const state =
        hasChanged || this.#state === undefined
          ? stateOf(session, this.#objects, this.#unmeasured)
          : this.#state;
      if (this.#state === undefined || !isDeepStrictEqual(state, this.#state)) this.#state = state;
      return this.#state;
    } catch (error) {
      // An answer may be lost.
      this.#version = '';

      throw error;
    }
  }

  /** True if anything may have changed. */
  async #update(session: Session): Promise<boolean> {
    const isFirst = this.#version === '';
    const objects = isFirst ? noObjects() : this.#objects;
    const options = field('options', [field('maxWaitSeconds', 0), field('maxObjectUpdates', objectsAtOnce)]);
    const collector = managerOf(session, 'propertyCollector');
    let count = 0;
    for (let isTruncated = true; isTruncated;) {
      const set = await session.call('WaitForUpdatesEx', collector, field('version', this.#version), options);
      if (set === undefined) break;
      const updates = children(set, 'filterSet').flatMap((filter) => children(filter, 'objectSet'));
      count += Math.max(1, updates.length);
      if (count > limits.vmwareObjects.value)
        throw garbled(session.service, 'Its list of objects does not end.');
      const isWhole = updates.map((update) => applyUpdate(objects, update)).every(Boolean);
      if (!isWhole && !isFirst) {
        this.#version = '';
        return await this.#update(session);
      }
      this.#version = valueOf(set, 'version');
      isTruncated = isTrue(set, 'truncated');
    }
    this.#objects = objects;
    if (isFirst) this.#loadAt = performance.now();
    return isFirst || count > 0;
  }

  async #readUnreported(session: Session, objectSet: XmlElement[]): Promise<void> {
    this.#loadAt = performance.now();
    await retrieve(session, [...unreported, ...objectSet], (object) => {
      const { type: given, id } = refOf(child(object, 'obj'));
      const type = objectType(given);
      if (type === undefined || !this.#objects[type].has(id)) return;
      const values = children(object, 'propSet');
      assign(
        this.#objects,
        type,
        id,
        values.map((one) => [valueOf(one, 'name'), child(one, 'val')]),
      );
    });
  }

  /** Has the host look at the free space of datastores that are due. False if none is. */
  async #measureSpace(session: Session): Promise<boolean> {
    const hasOwnSnapshot = [...this.#objects.VirtualMachine.values()].some(({ snapshot }) =>
      snapshot.some(({ name }) => name.startsWith(this.#ownPrefix)),
    );
    const before = performance.now() - (hasOwnSnapshot ? spaceMs.withOwnSnapshot : spaceMs.otherwise);
    const due = [...this.#objects.Datastore].filter(
      ([id, { summary }]) => summary.accessible && (this.#spaceAt.get(id) ?? before) <= before,
    );
    if (due.length === 0 || this.#isMeasuring) return false;
    const measure = async (): Promise<void> => {
      this.#isMeasuring = true;
      for (const [id, { summary }] of due) {
        try {
          await session.call('RefreshDatastore', { type: 'Datastore', id }).catch((error: unknown) => {
            if (error instanceof Fault && this.#refreshOverSsh !== undefined)
              return this.#refreshOverSsh(summary.name);
            throw error;
          });
          this.#unmeasured.delete(id);
        } catch {
          this.#unmeasured.add(id);
        }
        this.#spaceAt.set(id, performance.now());
      }
      this.#isMeasuring = false;
    };
    await settle(measure(), spaceWaitMs);
    return true;
  }
}
