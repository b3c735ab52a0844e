import type { VmwareVm } from '../../../../../contract/vmware/vmwareState.ts';
import { child, children, type XmlElement } from '../../../../../util/xml.ts';
import { devicesOf, nameOf } from './devices.ts';
import { isTrue, numberOf, valueOf } from './soap.ts';

/** Undefined while the property is not set. */
type Value = XmlElement | undefined;

const words = (value: Value): string => valueOf(value);
const name = (value: Value): string => nameOf(valueOf(value));
const number = (value: Value): number => numberOf(value);
const flag = (value: Value): boolean => isTrue(value);

function questionOf(value: Value): VmwareVm['question'] {
  if (valueOf(value, 'id') === '') return undefined;
  const text = valueOf(value, 'text');
  const kinds = [
    ...children(value, 'message').map((one) => valueOf(one, 'id')),
    ...(/^msg\.[\w.]+/.exec(text) ?? []),
  ];
  return {
    id: valueOf(value, 'id'),
    // Messages that only explain the question may come first.
    kind: kinds.find((kind) => /uuid\.altered|locklost/.test(kind)) ?? kinds[0] ?? '',
    text: text.slice(0, 4000),
    choices: children(child(value, 'choice'), 'choiceInfo').map((choice) => ({
      id: valueOf(choice, 'key'),
      label: valueOf(choice, 'summary') || valueOf(choice, 'label'),
    })),
  };
}

/** `number`: by which `vim-cmd` knows it. */
export type Snapshot = { id: string; name: string; number: string; quiesced: boolean };

const snapshotsOf = (trees: XmlElement[]): Snapshot[] =>
  trees.flatMap((tree) => [
    {
      id: valueOf(tree, 'snapshot'),
      name: nameOf(valueOf(tree, 'name')),
      number: valueOf(tree, 'id'),
      quiesced: isTrue(tree, 'quiesced'),
    },
    ...snapshotsOf(children(tree, 'childSnapshotList')),
  ]);

/** What is asked of each type of object, and what is kept of the answer. */
export const readers = {
  HostSystem: {
    'summary.hardware': (value: Value) => ({
      model: valueOf(value, 'cpuModel').trim(),
      cores: numberOf(value, 'numCpuCores'),
      coreMhz: numberOf(value, 'cpuMhz'),
      memory: numberOf(value, 'memorySize'),
    }),
    'summary.quickStats': (value: Value) => ({
      mhz: numberOf(value, 'overallCpuUsage'),
      memoryMiB: numberOf(value, 'overallMemoryUsage'),
    }),
    'summary.managementServerIp': name,
    'runtime.bootTime': (value: Value) => Date.parse(valueOf(value)) || 0,
    'runtime.inMaintenanceMode': flag,
    'config.autoStart': (value: Value) => ({
      isEnabled: isTrue(value, 'defaults', 'enabled'),
      entries: children(value, 'powerInfo').map((entry) => ({
        vm: valueOf(entry, 'key'),
        starts: valueOf(entry, 'startAction').toLowerCase() === 'poweron',
        entry: {
          startOrder: numberOf(entry, 'startOrder'),
          startDelay: numberOf(entry, 'startDelay'),
          stopAction: valueOf(entry, 'stopAction') || 'systemDefault',
          stopDelay: numberOf(entry, 'stopDelay'),
          waitForHeartbeat: valueOf(entry, 'waitForHeartbeat') || 'systemDefault',
        },
      })),
    }),
  },
  LicenseManager: {
    licenses: (value: Value) => children(value).map((licence) => valueOf(licence, 'editionKey')),
  },
  Datastore: {
    summary: (value: Value) => ({
      name: valueOf(value, 'name'),
      url: valueOf(value, 'url'),
      type: valueOf(value, 'type').toLowerCase(),
      capacity: numberOf(value, 'capacity'),
      free: numberOf(value, 'freeSpace'),
      accessible: isTrue(value, 'accessible'),
      inMaintenance: !['', 'normal'].includes(valueOf(value, 'maintenanceMode')),
    }),
    host: (value: Value) => {
      const mount = child(children(value)[0], 'mountInfo');
      return {
        // A datastore that is not accessible has no URL, but keeps its mount point.
        path: valueOf(mount, 'path'),
        isReadOnly: !['', 'readWrite'].includes(valueOf(mount, 'accessMode')),
        isLost: ['mounted', 'accessible'].some(
          (key) => child(mount, key) !== undefined && !isTrue(mount, key),
        ),
      };
    },
  },
  Network: { name },
  VirtualMachine: {
    name,
    // An invalid VM has no `config`.
    'summary.config.vmPathName': words,
    'summary.quickStats': (value: Value) => numberOf(value, 'overallCpuUsage'),
    'runtime.powerState': words,
    'runtime.connectionState': words,
    'runtime.question': questionOf,
    'runtime.consolidationNeeded': flag,
    'guest.toolsRunningStatus': words,
    guestHeartbeatStatus: words,
    'config.uuid': words,
    'config.version': words,
    'config.changeVersion': words,
    'config.changeTrackingEnabled': flag,
    'config.keyId': (value: Value) => child(value, 'keyId') !== undefined,
    'config.hardware.memoryMB': number,
    'config.hardware.numCPU': number,
    'config.hardware.device': devicesOf,
    snapshot: (value: Value) => snapshotsOf(children(value, 'rootSnapshotList')),
  },
} as const;

export type ObjectType = keyof typeof readers;
type Readers<T extends ObjectType> = (typeof readers)[T];
export type Properties<T extends ObjectType> = {
  [Path in keyof Readers<T>]: Readers<T>[Path] extends (value: Value) => infer Kept ? Kept : never;
};

/** By type and ID. */
export type Objects = { [T in ObjectType]: Map<string, Properties<T>> };

export const noObjects = (): Objects => ({
  HostSystem: new Map(),
  LicenseManager: new Map(),
  Datastore: new Map(),
  Network: new Map(),
  VirtualMachine: new Map(),
});

/** Undefined for a type that was not asked for. Port groups of distributed switches are networks too. */
export function objectType(type: string): ObjectType | undefined {
  if (Object.hasOwn(readers, type)) return type as ObjectType;
  return ['DistributedVirtualPortgroup', 'OpaqueNetwork'].includes(type) ? 'Network' : undefined;
}

/** Adds the object if it is new. False if one of the paths was not asked for. */
export function assign(objects: Objects, type: ObjectType, id: string, values: [string, Value][]): boolean {
  const all = new Map<string, (value: Value) => unknown>(Object.entries(readers[type]));
  const ofType = objects[type] as Map<string, Record<string, unknown>>;
  const object =
    ofType.get(id) ?? Object.fromEntries([...all].map(([path, read]) => [path, read(undefined)]));
  // A text that was cut from an answer would keep the whole answer in memory, and a clone of it does not.
  ofType.set(structuredClone(id), object);
  for (const [path, value] of values) {
    const read = all.get(path);
    if (read !== undefined) object[path] = structuredClone(read(value));
  }
  return values.every(([path]) => all.has(path));
}
