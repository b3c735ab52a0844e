import { isAlone } from '../../contract/host-api/manifest.ts';
import { isActive } from '../../contract/vm/vm.ts';
import { namesOf } from '../../health/coverage/risk.ts';
import { minuteMs } from '../../util/units.ts';
import { notifyInBackground } from '../cluster/notify/send.ts';
import { readAutostarts, writeAutostarts } from '../cluster/run-files/autostarts.ts';
import type { Host } from '../host.ts';

/** libvirt starts one VM after the other. */
export const patienceMs = 3 * minuteMs;
/** An agent that begins later was not started by the boot, and cannot know what has run. */
const bootMs = 10 * minuteMs;

/** On a single host, only libvirt starts VMs at boot, and it only logs a failure. */
export async function reportFailedAutostarts(host: Host, self: string): Promise<void> {
  if (!isAlone(await host.config())) return;
  const before = await readAutostarts(host);
  if (before?.awaited.length === 0) return;
  const now = host.clock.now();
  const isBoot = now - (await host.machine.identity()).bootedAt < bootMs;
  const off = (await host.hypervisor.vms()).filter(
    (vm) =>
      vm.autostart &&
      !isActive(vm.state) &&
      vm.off !== 'by-will' &&
      (before?.awaited.includes(vm.uuid) ?? isBoot),
  );
  const { since = now } = before ?? {};
  const title = `${namesOf(off)}: not started since ${self} has booted, despite autostart.`;
  const remedy =
    'Start each now: the error says what is missing. If one is to stay off, run virsh autostart --disable VM.';
  const isLate = off.length > 0 && Math.abs(now - since) >= patienceMs;
  if (isLate && before?.problems.length === 0)
    notifyInBackground(host, { kind: 'vms-down', title, lines: [remedy] });
  await writeAutostarts(host, {
    since,
    awaited: off.map(({ uuid }) => uuid),
    problems: isLate ? [{ id: 'vms-not-autostarted', severity: 'error', host: self, title, remedy }] : [],
  });
}
