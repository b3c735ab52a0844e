import { EsxiWorld } from '../../src/embedded/esxi/esxiWorld.ts';
import type { HostTraits } from '../../src/embedded/esxi/model.ts';
import { answer } from '../../src/embedded/esxi/power.ts';
import { reload } from '../../src/embedded/esxi/registry.ts';
import { VirtualClock } from '../../src/embedded/testing/virtualClock.ts';
import { confirmOff, planStop } from '../../src/host/vmware/failover/admin.ts';
import { minuteMs } from '../../src/util/units.ts';
import type { Disaster, Fault } from './disaster.ts';
import { type Excuse } from './excuses.ts';
import { Judge } from './judge.ts';
import { Keepers } from './keepers.ts';

/** Slow locks take nine minutes, and may have to be waited for twice. */
const patienceMs = 30 * minuteMs;

/** Lets the faults happen, waits for the outcome, repairs everything, and waits again. `wrong`: the broken rules. */
export async function survive(
  disaster: Disaster,
): Promise<{ wrong: string[]; log: string[]; excuses: Excuse[] }> {
  const clock = new VirtualClock();
  const log: string[] = [];
  const note = (text: string): void => void log.push(`${(clock.elapsed() / 1000).toFixed(1)} ${text}`);
  const esxi = new EsxiWorld({ clock, tell: (host, text) => note(`${host}: ${text}`) });
  Object.assign(esxi.switches, disaster.switches);
  esxi.timing.bootMs = disaster.bootMs;
  esxi.add(disaster.site);
  for (const host of esxi.hosts.values()) host.bootedAt -= 60 * minuteMs;
  const keepers = new Keepers(esxi, note);
  const judge = new Judge(disaster, esxi, keepers);
  const pass = async (ms: number): Promise<void> => {
    for (const end = clock.elapsed() + ms; clock.elapsed() < end; judge.look())
      await clock.runUntil(Math.min(end, clock.elapsed() + 1000));
  };
  /** What is still wrong when the time is up. All must have been well for `calmMs`. */
  const outcome = async (faults: () => string[], calmMs: number): Promise<string[]> => {
    const end = clock.elapsed() + patienceMs;
    for (let wellSince = clock.elapsed(); clock.elapsed() - wellSince < calmMs; await pass(2000)) {
      const found = faults();
      if (found.length > 0) wellSince = clock.elapsed();
      if (found.length > 0 && clock.elapsed() > end) return found;
    }
    return [];
  };
  try {
    void keepers.setUp(disaster.policy, disaster.boards).then(() => keepers.start());
    await pass(12_000);
    const repairs = new Set<() => void>();
    let lastEnd = 0;
    for (const fault of disaster.faults) {
      await pass(fault.afterMs);
      note(`FAULT ${fault.kind}: ${fault.host} ${fault.vm}`);
      judge.before(fault);
      const undo = cause(fault, esxi, keepers, judge);
      const repair = (): void => {
        if (!repairs.delete(repair)) return;
        note(`END of ${fault.kind}: ${fault.host} ${fault.vm}`);
        judge.before(fault, true);
        undo();
      };
      repairs.add(repair);
      const lastsMs = fault.lastsMs ?? (fault.kind.startsWith('keeper') ? 15_000 : undefined);
      if (lastsMs === undefined) continue;
      clock.after(lastsMs, repair);
      lastEnd = Math.max(lastEnd, clock.elapsed() + lastsMs);
    }
    await pass(lastEnd - clock.elapsed());
    const wrong = await outcome(() => judge.whileBroken(), 6000);
    note('ALL IS REPAIRED');
    judge.repaired();
    for (const repair of repairs) repair();
    // Boards may still cut the power of a host that was lost.
    const afterRepair = (): string[] => {
      for (const name of esxi.hosts.keys()) esxi.powerOn(name);
      for (const vm of disaster.site.vms.flatMap(({ name }) => esxi.registrations(name)))
        if (vm.run?.question?.kind === 'msg.device') answer(esxi, vm, vm.run.question.id, '1');
      return judge.afterRepair();
    };
    if (wrong.length === 0) wrong.push(...(await outcome(afterRepair, 20_000)));
    return { wrong: [...judge.always(), ...wrong], log, excuses: judge.excuses() };
  } finally {
    keepers.close();
  }
}

/** Returns what ends the fault. */
function cause({ kind, host, vm }: Fault, esxi: EsxiWorld, keepers: Keepers, judge: Judge): () => void {
  const nothing = (): void => undefined;
  const set = (broken: Partial<HostTraits>, whole: Partial<HostTraits>, name = host): (() => void) => {
    esxi.set(name, broken);
    return () => esxi.set(name, whole);
  };
  const both =
    (...undos: (() => void)[]) =>
    (): void => {
      for (const undo of undos) undo();
    };
  const loseStorage = (): (() => void) => {
    esxi.setStorage(host, false);
    return () => esxi.setStorage(host, true);
  };
  const other = host === 'e1' ? 'e2' : host;
  switch (kind) {
    case 'power cut':
      esxi.cutPower(host);
      return () => esxi.powerOn(host);
    case 'network lost':
      return set({ connected: false }, { connected: true });
    case 'storage lost':
      return loseStorage();
    case 'both lost':
      return both(loseStorage(), set({ connected: false }, { connected: true }));
    case 'hostd hangs':
      return set({ hostdHangs: esxi.host(host).power === 'on' }, { hostdHangs: false });
    case 'SSH off':
      return set({ sshOn: false }, { sshOn: true }, other);
    case 'hidden from the keeper':
      return set({ hiddenFrom: [keepers.name] }, { hiddenFrom: [] });
    case 'board silent':
      return set({ boardAnswers: false }, { boardAnswers: true });
    case 'answers lost':
      return set({ lostAnswers: 2 }, { lostAnswers: 0 }, other);
    case 'start fails':
      return set({ failsToStart: [vm] }, { failsToStart: [] }, other);
    case 'start asks':
      return set({ asksAtStart: { [vm]: 'msg.device' } }, { asksAtStart: {} }, other);
    case 'vmx damaged':
      return damage(esxi, vm);
    case 'VM shut down':
    case 'VM powered off':
      judge.shutDown(vm, kind === 'VM powered off');
      return nothing;
    case 'VM crashes':
      judge.crash(vm);
      return nothing;
    case 'maintenance':
      if (!judge.shutDownAllOn(host)) return nothing;
      esxi.setMaintenance(host, true);
      return () => esxi.setMaintenance(host, false);
    case 'planned stop':
      if (!judge.shutDownAllOn(host)) return nothing;
      void planStop(keepers.admin, { name: host, stopped: true });
      esxi.cutPower(host);
      return () => {
        esxi.powerOn(host);
        void planStop(keepers.admin, { name: host, stopped: false });
      };
    case 'confirmed off':
      // It is refused if the host has booted meanwhile.
      if (esxi.host(host).power === 'off') confirmOff(keepers.admin, { target: host }).catch(nothing);
      return nothing;
    case 'keeper dies':
      keepers.kill();
      return () => keepers.start(keepers.name === 'n1' ? 'n2' : 'n1');
    case 'keeper cut off':
      keepers.isConnected = false;
      return () => void (keepers.isConnected = true);
  }
}

/** Its host keeps what it has read, and writes that back when the VM is shut down. */
function damage(esxi: EsxiWorld, vm: string): () => void {
  const vmx = esxi.registrations(vm)[0]?.vmx ?? '';
  const file = [...esxi.datastores.values()].map(({ files }) => files.get(vmx)).find(Boolean);
  if (file === undefined || file.bytes.length === 0) return () => undefined;
  const { bytes } = file;
  file.bytes = Buffer.alloc(0);
  return () => {
    if (file.bytes.length === 0) file.bytes = bytes;
    for (const each of esxi.registrations(vm))
      if (each.config === undefined && each.host.power === 'on') reload(esxi, each);
  };
}
