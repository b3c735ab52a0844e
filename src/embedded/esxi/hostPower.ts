import type { Esxi, EsxiHost, Mount, Vm } from './model.ts';
import { noticeStorage, powerOn, shutDownGuest, stop } from './power.ts';
import { reload } from './registry.ts';
import { loseUnsaved, saveSettings } from './settings.ts';

/** A host renews its locks on a datastore while it is up and reaches it, and then frees those of VMs that have ended. */
function noteSilence({ clock }: Esxi, mount: Mount): void {
  const renews = mount.accessible && mount.host.power === 'on';
  if (renews === (mount.silence === undefined)) return;
  mount.silence = renews ? undefined : { since: clock.elapsed() };
  const { locks } = mount.store;
  for (const [path, lock] of locks) if (lock.mount === mount && lock.run.phase === 'over') locks.delete(path);
}

export function cutPower(esxi: Esxi, host: EsxiHost): void {
  if (host.power === 'off') return;
  host.power = 'off';
  host.life++;
  host.hostdHangs = false;
  host.late = [];
  for (const mount of host.mounts) noteSilence(esxi, mount);
  for (const vm of host.vms.values()) {
    stop(esxi, vm, 'dies');
    vm.hasTask = false;
  }
  loseUnsaved(esxi, host);
  esxi.tell(host, 'loses its power');
  esxi.changed(host);
}

/** As the real adapter's script, which ends with `poweroff`. */
export function shutDown(esxi: Esxi, host: EsxiHost, last: readonly string[], withinS: number): void {
  const { clock, timing } = esxi;
  const [{ life }, end] = [host, clock.elapsed() + 1000 * withinS];
  const after = (ms: number, work: () => void): void =>
    void clock.after(ms, () => (host.life === life ? work() : undefined));
  const running = (): Vm[] => [...host.vms.values()].filter(({ id, run }) => run && last.includes(id));
  const powerOff = (): void => {
    for (const vm of host.vms.values()) stop(esxi, vm, 'is powered off');
    if (!host.failsToSave) saveSettings(host);
    esxi.tell(host, 'shuts down');
    cutPower(esxi, host);
  };
  const wait = (): void =>
    running().length > 0 && clock.elapsed() < end
      ? after(1000, wait)
      : after(timing.hostShutdownMs, powerOff);
  after(last.length === 0 ? 0 : 20_000, () => {
    for (const vm of running()) if (vm.run?.toolsRun === true) shutDownGuest(esxi, vm);
    wait();
  });
}

export function boot(esxi: Esxi, host: EsxiHost, takesMs: number): void {
  if (host.power !== 'off') return;
  const { life } = host;
  host.power = 'booting';
  host.bootedAt = esxi.clock.now();
  esxi.tell(host, 'is switched on');
  esxi.clock.after(takesMs, () => {
    if (host.life !== life) return;
    host.power = 'on';
    for (const mount of host.mounts) noteSilence(esxi, mount);
    esxi.tell(host, 'has booted');
    esxi.changed(host);
    for (const vm of host.vms.values()) {
      reload(esxi, vm);
      try {
        if (vm.autostart) powerOn(esxi, vm, 'autostart');
      } catch (error) {
        esxi.tell(host, `${vm.name} does not start: ${(error as Error).message}`);
      }
    }
  });
}

export function setStorage(esxi: Esxi, host: EsxiHost, mounts: readonly Mount[], accessible: boolean): void {
  const changing = mounts.filter((mount) => mount.accessible !== accessible);
  if (changing.length === 0) return;
  for (const mount of changing) {
    mount.accessible = accessible;
    noteSilence(esxi, mount);
  }
  const names = changing.map(({ store }) => store.name).join(', ');
  esxi.tell(host, accessible ? `reaches ${names} again` : `loses ${names}`);
  esxi.changed(host);
  for (const vm of host.vms.values()) {
    if (vm.run !== undefined) noticeStorage(esxi, vm.run);
    else if (accessible && host.power === 'on') reload(esxi, vm);
    esxi.changed(host, vm);
  }
}
