import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { initialPolicy } from '../../src/contract/cluster/policy.ts';
import { EsxiWorld } from '../../src/embedded/esxi/esxiWorld.ts';
import { guestOf } from '../../src/embedded/esxi/registry.ts';
import { VirtualClock } from '../../src/embedded/testing/virtualClock.ts';
import { RealClock } from '../../src/embedded/time/realClock.ts';
import { sleepOn } from '../../src/embedded/time/worldClock.ts';
import { Life } from '../../src/embedded/world/life.ts';
import { Keepers } from '../esxi-disasters/keepers.ts';

const [hosts, vms] = [72, 2000];
/** One round of copying every `.vmx`. */
const watchMs = 120_000;
/** ESXi measures its load this often. */
const loadMs = 20_000;
const suspicionMs = 20_000;

const times = <T>(count: number, make: (index: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => make(at));
const round = (value: number, digits: number): number => Number(value.toFixed(digits));

/** The real keeper with embedded ESXi hosts. Leaves out SSH, TLS and the parsing of their answers. */
export async function vmwareFailoverBench(): Promise<object> {
  const watched = await watch();
  const [withKeeper, bare] = [await secondsUntilTenRun(true), await secondsUntilTenRun(false)];
  return { bench: 'vmware-failover', beyond_locks_s: round(withKeeper - bare, 1), hosts, vms, ...watched };
}

/**
 * From a power cut, in virtual time. Without the keeper, a script waits for the suspicion, and then gives the bare
 * commands for all VMs at once.
 */
async function secondsUntilTenRun(withKeeper: boolean): Promise<number> {
  const clock = new VirtualClock();
  const esxi = new EsxiWorld({ clock });
  const names = times(10, (at) => `vm${at}`);
  esxi.add({
    hosts: times(3, (at) => ({ name: `e${at}` })),
    datastores: [{ name: 'shared' }],
    vms: names.map((name) => ({ name, host: 'e0' })),
  });
  const keepers = new Keepers(esxi, () => undefined);
  const start = async ({ vmx }: { vmx: string }, at: number): Promise<void> => {
    const port = esxi.portFor({ host: 'n1', life: new Life(), isConnected: () => true });
    const vmware = port.open(esxi.addressOf(`e${1 + (at % 2)}`), {
      clusterId: 'bare',
      clusterKey: Buffer.alloc(32),
    });
    await sleepOn(clock, suspicionMs);
    const id = await vmware.register(vmx);
    while ((await vmware.state()).vms.find((vm) => vm.id === id)?.valid !== true) await vmware.reload(id);
    await vmware.start(id);
  };
  if (withKeeper) void keepers.setUp(initialPolicy, []).then(() => keepers.start());
  // The worst moment: the host has just answered.
  await clock.runUntil(30_600);
  const cutAt = clock.elapsed();
  if (!withKeeper) void Promise.all(esxi.state('e0').vms.map(start));
  esxi.cutPower('e0');
  const allRun = (): boolean => names.every((name) => esxi.runsOn(name).length === 1);
  await clock.runUntil(600_000, allRun);
  keepers.close();
  if (!allRun()) throw new Error('Not all VMs have started.');
  return (clock.elapsed() - cutAt) / 1000;
}

function heapBytes(): number {
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

/** In real time. The memory is the most that the heap has grown by, garbage included, since the hosts were made, and includes the quorum disk. */
async function watch(): Promise<object> {
  const clock = new RealClock();
  const esxi = new EsxiWorld({ clock });
  esxi.add({
    hosts: times(hosts, (at) => ({ name: `e${at}`, memory: 64 })),
    datastores: [{ name: 'shared', capacity: 50_000 }],
    vms: times(vms, (at) => ({ name: `vm${at}`, host: `e${at % hosts}` })),
  });
  for (const [at, host] of [...esxi.hosts.values()].entries()) {
    const measure = (): void => {
      for (const vm of host.vms.values()) {
        guestOf(vm).cpuMhz++;
        esxi.changed(host, vm);
      }
      clock.after(loadMs, measure);
    };
    clock.after((at * loadMs) / hosts, measure);
  }
  // Otherwise the garbage of making the hosts would hide what the keeper takes.
  setFlagsFromString('--expose-gc');
  (runInNewContext('gc') as () => void)();
  const before = heapBytes();
  const keepers = new Keepers(esxi, (line) => console.error(line));
  await keepers.setUp(initialPolicy, []);
  keepers.start();
  await sleepOn(clock, 15_000);
  const began = process.cpuUsage();
  let [peak, rss] = [0, 0];
  for (let ms = 0; ms < watchMs; ms += 1000) {
    await sleepOn(clock, 1000);
    [peak, rss] = [Math.max(peak, heapBytes()), Math.max(rss, process.memoryUsage.rss())];
  }
  const { user, system } = process.cpuUsage(began);
  keepers.close();
  clock.stop();
  if (keepers.crashes.length > 0) throw new Error(keepers.crashes.join('\n'));
  return {
    keeper_mb: Math.round((peak - before) / 1e6),
    keeper_cpu: round((user + system) / 1000 / watchMs, 3),
    process_mb: Math.round(rss / 1e6),
  };
}
