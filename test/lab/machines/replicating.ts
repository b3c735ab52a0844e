import assert from 'node:assert/strict';
import { vm } from './guest.ts';
import type { HostName } from './hardware.ts';
import type { Machine } from './machine.ts';
import { during, until } from './progress.ts';
import type { Site } from './site.ts';

export const macvtapCard =
  "<interface type='direct'><source dev='eth0' mode='bridge'/><model type='virtio'/><rom enabled='no'/></interface>";

export const runLong = (machine: Machine, command: string): Promise<string> =>
  during(`"${command}" has ended`, () => machine.shell(command));

/** The guest has no driver for its card. So QEMU sends a packet in its name, through the same file. */
export async function expectOnNetwork(machine: Machine): Promise<void> {
  const announce = { execute: 'announce-self', arguments: { initial: 50, max: 50, rounds: 1, step: 50 } };
  const count = 'cat /sys/class/net/macvtap*/statistics/tx_packets';
  const counts = await machine.shell(
    // With IPv6, the host would send packets of its own there.
    `echo 1 | tee /proc/sys/net/ipv6/conf/macvtap*/disable_ipv6 >/dev/null
    ${count} && virsh qemu-monitor-command ${vm.name} '${JSON.stringify(announce)}' >/dev/null && ${count}`,
  );
  const [before, after] = counts.split('\n').map(Number);
  assert.ok(after > before, `The VM cannot send. ${await machine.shell('dmesg | grep DENIED | tail -n 3')}`);
}

/** Waits until the replica has all that the VM has written so far. */
export async function untilReplicated(machine: Machine): Promise<void> {
  const since = Number(await machine.shell('date +%s%3N'));
  let state = '';
  const isSent = async (): Promise<boolean> => {
    const [sent] = JSON.parse(await machine.shell('cat /run/minime/replicas/sending.json || echo []'));
    state = JSON.stringify([sent?.at, sent?.copying, sent?.error]);
    return sent?.at > since && sent.copying === undefined;
  };
  await until(`${machine.name} has replicated the VM`, isSent, () => state);
}

export async function move(site: Site, node: HostName, to: HostName): Promise<void> {
  const order = { clusterId: await site.clusterId(), vms: [{ node, uuid: vm.uuid }], to };
  const { operationId } = await site.console.call('vm.migrate', order);
  const { state, error } = await during('the move has ended', () =>
    site.console.finished(operationId, 60_000),
  );
  assert.equal(state, 'done', JSON.stringify(error));
}
