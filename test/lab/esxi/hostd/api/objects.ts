import type { Datastore } from '../../record.ts';
import { bootTime, hashOf, product, record, switches, thumbprint } from '../host.ts';
import { isAccessible, pathOf, spaceOf } from '../storage/datastores.ts';
import {
  type Data,
  data,
  Fault,
  type Fields,
  hostRef,
  list,
  long,
  type Ref,
  ref,
  refs,
  simple,
} from '../values.ts';
import { vms } from '../vms/inventory.ts';
import { recentTasks, tasks } from '../vms/tasks.ts';
import { dashed, networkRef } from './devices.ts';
import { configInfo, green, snapshotRef, usedMhz, usedMiB, vmProperties, vmRef } from './vmObjects.ts';

export const rootFolder = ref('Folder', 'ha-folder-root');
const datacenter = ref('Datacenter', 'ha-datacenter');
const computeResource = ref('ComputeResource', 'ha-compute-res');
const folder = (name: string): Ref => ref('Folder', `ha-folder-${name}`);

const vmRefs = (): Ref[] => [...vms.values()].map(vmRef);
const datastoreRefs = (): Ref[] => record.datastores.map(({ id }) => ref('Datastore', id));
const networkRefs = (): Ref[] => record.networks.map(networkRef);

/** What a container holds directly. */
export function childrenOf({ id }: Ref): Ref[] {
  const children: Record<string, () => Ref[]> = {
    'ha-folder-root': () => [datacenter],
    'ha-datacenter': () => ['vm', 'host', 'datastore', 'network'].map(folder),
    'ha-folder-vm': vmRefs,
    'ha-folder-host': () => [computeResource],
    'ha-folder-datastore': datastoreRefs,
    'ha-folder-network': networkRefs,
    'ha-compute-res': () => [hostRef],
    'ha-host': vmRefs,
  };
  return children[id]?.() ?? [];
}

function about(): Data {
  const { version, build, api } = product();
  return data('AboutInfo', {
    name: 'VMware ESXi',
    fullName: `VMware ESXi ${version} build-${build}`,
    vendor: 'VMware, Inc.',
    version,
    build,
    osType: 'vmnix-x86',
    productLineId: 'embeddedEsx',
    apiType: 'HostAgent',
    apiVersion: api,
    licenseProductName: 'VMware ESX Server',
    licenseProductVersion: `${version[0]}.0`,
  });
}

export const serviceContent = (): Data =>
  data('ServiceContent', {
    rootFolder,
    propertyCollector: ref('PropertyCollector', 'ha-property-collector'),
    viewManager: ref('ViewManager', 'ViewManager'),
    about: about(),
    sessionManager: ref('SessionManager', 'ha-sessionmgr'),
    taskManager: ref('TaskManager', 'ha-taskmgr'),
    licenseManager: ref('LicenseManager', 'ha-license-manager'),
  });

export const autostartEntries = (): Data[] =>
  record.autostart.entries.map(
    ({ vm, startOrder, startDelay, waitForHeartbeat, startAction, stopDelay, stopAction }) =>
      data('AutoStartPowerInfo', {
        key: ref('VirtualMachine', vm),
        startOrder,
        startDelay,
        waitForHeartbeat: simple('AutoStartWaitHeartbeatSetting', waitForHeartbeat),
        startAction,
        stopDelay,
        stopAction,
      }),
  );

function hostProperties(): Fields {
  const short = (value: number) => simple('xsd:short', value);
  const all = [...vms.values()];
  const runtime = data('HostRuntimeInfo', {
    connectionState: simple('HostSystemConnectionState', 'connected'),
    powerState: simple('HostSystemPowerState', 'poweredOn'),
    inMaintenanceMode: record.maintenance,
    bootTime,
  });
  const summary = data('HostListSummary', {
    host: hostRef,
    hardware: data('HostHardwareSummary', {
      vendor: 'Minime',
      model: 'Lab',
      uuid: dashed(hashOf(record.name)),
      memorySize: long(record.memoryMiB * 2 ** 20),
      cpuModel: 'Simulated CPU @ 2.00GHz         ',
      cpuMhz: 2000,
      numCpuPkgs: short(1),
      numCpuCores: short(record.cores),
      numCpuThreads: short(2 * record.cores),
      numNics: 1,
      numHBAs: 2,
    }),
    runtime,
    config: data('HostConfigSummary', {
      name: record.name,
      port: 443,
      sslThumbprint: thumbprint(),
      product: about(),
      vmotionEnabled: false,
      faultToleranceEnabled: false,
    }),
    quickStats: data('HostListSummaryQuickStats', {
      overallCpuUsage: all.reduce((sum, vm) => sum + usedMhz(vm), 60),
      overallMemoryUsage: all.reduce((sum, vm) => sum + usedMiB(vm), 1500),
      // A host renews its figures every 20 s.
      uptime: 20 * Math.floor((Date.now() - bootTime.getTime()) / 20_000),
    }),
    overallStatus: green,
    rebootRequired: false,
    managementServerIp: switches.vcenter || undefined,
  });
  const defaults = {
    enabled: record.autostart.enabled,
    startDelay: 120,
    stopDelay: 120,
    waitForHeartbeat: false,
    stopAction: 'PowerOff',
  };
  const autoStart = data('HostAutoStartManagerConfig', {
    defaults: data('AutoStartDefaults', defaults),
    powerInfo: list('AutoStartPowerInfo', autostartEntries()),
  });
  return {
    name: record.name,
    parent: computeResource,
    overallStatus: green,
    recentTask: refs([]),
    runtime,
    summary,
    config: data('HostConfigInfo', { host: hostRef, product: about(), autoStart }),
    vm: refs(vmRefs()),
    datastore: refs(datastoreRefs()),
    network: refs(networkRefs()),
  };
}

function datastoreProperties(datastore: Datastore): Fields {
  const { id, name, type, shared } = datastore;
  const accessible = isAccessible(datastore);
  const path = pathOf(datastore);
  const { capacity, free } = accessible ? spaceOf(datastore) : { capacity: 0, free: 0 };
  const mountInfo = data('HostMountInfo', { path, accessMode: 'readWrite', mounted: true, accessible });
  return {
    name,
    summary: data('DatastoreSummary', {
      datastore: ref('Datastore', id),
      name,
      url: path,
      capacity: long(capacity),
      freeSpace: long(free),
      accessible,
      multipleHostAccess: shared,
      type: type === 'vsan' ? type : type.toUpperCase(),
    }),
    info: data('DatastoreInfo', {
      name,
      url: path,
      freeSpace: long(free),
      maxFileSize: long(2 ** 46),
      maxMemoryFileSize: long(2 ** 46),
    }),
    host: list('DatastoreHostMount', [data('DatastoreHostMount', { key: hostRef, mountInfo })]),
  };
}

function licences(): Fields {
  const [editionKey, name] = switches.freeLicence
    ? ['esx.hypervisor.cpuPackageCoreLimited', 'vSphere Hypervisor']
    : ['esx.enterprisePlus.cpuPackageCoreLimited', 'vSphere Enterprise Plus'];
  const licence = {
    licenseKey: '00000-XXXXX-XXXXX-XXXXX-00000',
    editionKey,
    name,
    total: 0,
    used: 1,
    costUnit: 'cpuPackage',
  };
  return { licenses: list('LicenseManagerLicenseInfo', [data('LicenseManagerLicenseInfo', licence)]) };
}

const fixed: Record<string, () => Fields> = {
  'ServiceInstance:ServiceInstance': () => ({ content: serviceContent() }),
  'SessionManager:ha-sessionmgr': () => ({}),
  'ViewManager:ViewManager': () => ({}),
  'NfcService:ha-nfc-service': () => ({}),
  'EnvironmentBrowser:ha-env-browser': () => ({}),
  'LicenseManager:ha-license-manager': licences,
  'TaskManager:ha-taskmgr': () => ({ recentTask: refs(recentTasks().map((task) => task.ref)) }),
  'HostSystem:ha-host': hostProperties,
  'Datacenter:ha-datacenter': () => ({
    name: 'ha-datacenter',
    parent: rootFolder,
    vmFolder: folder('vm'),
    hostFolder: folder('host'),
    datastoreFolder: folder('datastore'),
    networkFolder: folder('network'),
    datastore: refs(datastoreRefs()),
    network: refs(networkRefs()),
  }),
  'ComputeResource:ha-compute-res': () => ({
    name: record.name,
    parent: folder('host'),
    host: refs([hostRef]),
    environmentBrowser: ref('EnvironmentBrowser', 'ha-env-browser'),
    datastore: refs(datastoreRefs()),
    network: refs(networkRefs()),
  }),
};

/** Undefined if there is no such object. */
export function propertiesOf(object: Ref): Fields | undefined {
  const { type, id } = object;
  const vm = vms.get(id.replace(/-(snapshot-\d+|envmgr)$/, ''));
  if (type === 'VirtualMachine') return vm?.id === id ? vmProperties(vm) : undefined;
  if (type === 'EnvironmentBrowser' && id === `${vm?.id}-envmgr`) return {};
  if (type === 'VirtualMachineSnapshot' && vm !== undefined) {
    const snapshot = vm.snapshots.find(({ uid }) => snapshotRef(vm, uid).id === id);
    return snapshot && { config: configInfo(vm, snapshot.config, false), vm: vmRef(vm) };
  }
  if (type === 'Datastore') {
    const datastore = record.datastores.find((one) => one.id === id);
    return datastore && datastoreProperties(datastore);
  }
  if (type === 'Network') {
    const name = record.networks.find((one) => networkRef(one).id === id);
    if (name === undefined) return undefined;
    return {
      name,
      summary: data('NetworkSummary', { network: object, name, accessible: true, ipPoolName: '' }),
    };
  }
  if (type === 'Task') return tasks.has(id) ? { info: tasks.get(id)?.info } : undefined;
  if (type === 'Folder' && /^ha-folder-(root|vm|host|datastore|network)$/.test(id)) {
    return { name: id.slice('ha-folder-'.length), childEntity: refs(childrenOf(object)) };
  }
  return fixed[`${type}:${id}`]?.();
}

export const objectNotFound = (obj: Ref): Fault =>
  new Fault(
    'ManagedObjectNotFound',
    'The object has already been deleted or has not been completely created',
    { obj },
  );
