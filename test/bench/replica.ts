import { strict as assert } from 'node:assert';
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { Recorder } from '../lab/backup/recorder.ts';
import { localDirectory } from '../lab/guestXml.ts';
import { ReplicaSite } from '../lab/replicas/replicaSite.ts';
import { buildProduct } from '../support/openLab.ts';
import { withLabConsole } from '../support/withLabConsole.ts';
import { processesOf } from './agent.ts';
import { quantile } from './quantile.ts';

const [idleVms, busyVms, measuredS, rounds] = [20, 3, 60, 2];
const namesOf = (prefix: string, length: number): string[] =>
  Array.from({ length }, (_, index) => prefix + index);

/** Of one core, by all processes of both hosts. */
async function cpuPercent(site: ReplicaSite): Promise<number> {
  const sum = (all: { cpuS: number }[]): number => all.reduce((total, { cpuS }) => total + cpuS, 0);
  const ofHost = async (host: string): Promise<number> => {
    const before = await processesOf(site.lab, host);
    await sleep(measuredS * 1000);
    const after = await processesOf(site.lab, host);
    for (const { pid, cpuS } of after) {
      const usedS = cpuS - (before.find((each) => each.pid === pid)?.cpuS ?? 0);
      if (usedS >= 0.1)
        console.error(host, usedS.toFixed(2), (await site.sh(host, `ps -o args= ${pid} || true`)).slice(-60));
    }
    return sum(after) - sum(before);
  };
  return (100 * (await Promise.all(site.hosts.map(ofHost))).reduce((one, other) => one + other)) / measuredS;
}

/** Until the other host has made its trial starts, which are no cost of replication. */
async function untilTried(site: ReplicaSite, vms: string[], areProved: boolean): Promise<void> {
  const isDone = async (): Promise<boolean> => {
    const { trials = [] } = (await site.console.view('n2')).sections.trials ?? {};
    return vms.every((vm) =>
      trials.some(({ name, obstacles }) => name === vm && (!areProved || obstacles.length === 0)),
    );
  };
  await site.console.until('the VMs are tried', isDone, 300_000);
}

async function replicate(site: ReplicaSite, vms: string[]): Promise<void> {
  for (const vm of vms) await site.sh('n1', `vmcl replica add ${vm}`);
  for (const vm of vms) await site.untilReplicated('n1', vm, 0);
  await untilTried(site, vms, true);
  await sleep(15_000);
}

/** The same while these paused VMs get 100 KiB/s each, in five pieces at random places. Emulated guests would take all cores. */
async function cpuWhileWriting(site: ReplicaSite, vms: string[]): Promise<number> {
  const write = (vm: string): string =>
    `qemu-monitor-command ${vm} --hmp 'qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend "aio_write -q -P ${randomInt(1, 256)} ${4096 * randomInt(256, 16_000)} 20k"'`;
  const stdin = Array.from(
    { length: measuredS + 15 },
    () => `${vms.flatMap((vm) => Array(5).fill(vm).map(write)).join(';')}\n`,
  ).join('');
  const writing = site.lab.exec(
    'n1',
    ['sh', '-c', 'while read -r line; do echo "$line"; sleep 1; done | virsh'],
    { stdin },
  );
  await sleep(10_000);
  const [percent] = await Promise.all([cpuPercent(site), writing]);
  return percent;
}

async function idle(site: ReplicaSite): Promise<Record<string, number>> {
  const vms = namesOf('idle', idleVms);
  for (const name of vms) {
    await site.lab.addVm('n1', { name, disk: 'local' });
    await site.sh('n1', `virsh start --paused ${name}`);
  }
  await untilTried(site, vms, false);
  const written = vms.slice(0, busyVms);
  for (const vm of written) await site.sh('n1', `virsh blockresize ${vm} vda 1G`);
  const beforeWriting = await cpuWhileWriting(site, written);
  const before = await cpuPercent(site);
  await replicate(site, vms);
  const idle_cpu_percent = (await cpuPercent(site)) - before;
  const sentSoFar = async (): Promise<number> => (await site.sent('n1', vms[0]))?.sent ?? 0;
  const sent = await sentSoFar();
  const busy_cpu_percent =
    ((await cpuWhileWriting(site, written)) - beforeWriting - idle_cpu_percent) / busyVms;
  assert.ok((await sentSoFar()) - sent > measuredS * 80 * 1024, 'The writes were not replicated.');
  await site.sh('n1', vms.map((vm) => `virsh resume ${vm}`).join(';'));
  await sleep(measuredS * 1000);
  const peakOf = async (host: string, command: string): Promise<number> =>
    Number(
      await site.sh(
        host,
        `for pid in $(pgrep -f '${command}'); do awk '/VmHWM/ { print $2 }' /proc/$pid/status; done | sort -n | tail -1`,
      ),
    ) / 1024;
  const peaks = {
    peak_mb: await peakOf('n1', 'work [r]eplicate'),
    receiver_peak_mb: await peakOf('n2', 'vmcl.* [d]ispatch'),
  };
  for (const vm of vms)
    await site.sh('n1', `virsh destroy ${vm}; virsh undefine --checkpoints-metadata ${vm}`);
  return { idle_cpu_percent, busy_cpu_percent, ...peaks };
}

async function busy(site: ReplicaSite): Promise<Record<string, number>> {
  const vms = namesOf('busy', busyVms);
  const guests: Recorder[] = [];
  for (const vm of vms) guests.push(await Recorder.start(site.lab, 'n1', vm, '', localDirectory));
  const writes = async (): Promise<number> =>
    (await Promise.all(guests.map((guest) => guest.writes()))).reduce((sum, each) => sum + each);
  const measure = async (): Promise<number> => {
    const before = await writes();
    await sleep(measuredS * 1000);
    return (await writes()) - before;
  };
  await untilTried(site, vms, false);
  const without = await measure();
  await replicate(site, vms);
  const replicated = await measure();
  const losses: number[] = [];
  for (const end = Date.now() + measuredS * 1000; Date.now() < end; await sleep(randomInt(1000)))
    for (const { at } of JSON.parse(await site.sh('n1', `cat /run/minime/replicas/sending.json`)))
      losses.push((Date.now() - at) / 1000);
  for (const vm of vms.slice(1))
    await site.sh('n1', `virsh destroy ${vm}; virsh undefine --checkpoints-metadata ${vm}`);
  return {
    loss_p95_s: quantile(
      losses.sort((one, other) => one - other),
      0.95,
    ),
    guest_rate: replicated / without,
  };
}

/** In both directions, for one write of 4 KiB in each of 384 blocks that have data. */
async function sentPerChanged(site: ReplicaSite, vm: string): Promise<number> {
  const bytes = async (): Promise<number> => {
    await site.untilReplicated('n1', vm);
    return Number(
      await site.sh('n1', `awk '/rchar/ { print $2 }' /proc/$(pgrep -of '^[a-z/]*ssh .*replica receive')/io`),
    );
  };
  await site.sh('n1', `virsh suspend ${vm}`);
  const before = await bytes();
  const offsets = Array.from({ length: 384 }, (_, block) => 2 ** 27 + 65_536 * block + 4096 * randomInt(16));
  const stdin = offsets
    .map(
      (at) =>
        `qemu-monitor-command ${vm} --hmp 'qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend "aio_write -q -P 7 ${at} 4k"'\n`,
    )
    .join('');
  await site.lab.exec('n1', ['virsh'], { stdin });
  const sent = (await bytes()) - before;
  await site.sh('n1', `virsh resume ${vm}`);
  return sent / (4096 * offsets.length);
}

/** By libvirt's events on both hosts, which share a clock. */
async function movePauseS(site: ReplicaSite, vm: string, from: string, to: string): Promise<number> {
  for (const host of site.hosts)
    await site.sh(
      host,
      'systemd-run --collect --unit=events -p StandardOutput=truncate:/run/events stdbuf -oL virsh event --event lifecycle --loop --timestamp',
    );
  await site.move(vm, from, to);
  const timeOf = async (host: string, event: string): Promise<number> =>
    Date.parse(
      await site.sh(host, `systemctl stop events; grep -m1 "'${vm}': ${event}" /run/events | cut -c1-28`),
    );
  return ((await timeOf(to, 'Resumed')) - (await timeOf(from, 'Suspended'))) / 1000;
}

/** From the confirmed fencing until the VM runs. */
async function failoverS(
  site: ReplicaSite,
  vm: string,
  first: string,
  ready: (host: string) => Promise<unknown>,
): Promise<number> {
  const times: number[] = [];
  for (let host = first; times.length < rounds;) {
    await site.untilHealthy();
    await ready(host);
    const since = Date.now();
    await site.lab.kill(host);
    const started = await site.failover(host, vm, since);
    times.push(started.afterFencingS);
    await site.lab.boot(host);
    host = started.host;
  }
  return times.reduce((sum, each) => sum + each) / rounds;
}

/** `BENCH_PARTS` selects from `idle,busy,failover`; the last needs the second. */
export async function replicaBench(): Promise<object> {
  const has = (part: string): boolean => process.env.BENCH_PARTS?.includes(part) !== false;
  const figures: Record<string, number> = {};
  const note = (more: Record<string, number>): void =>
    console.error(JSON.stringify(Object.assign(figures, more)));
  buildProduct();
  const site = await ReplicaSite.open('breplica', 'witness');
  try {
    if (has('idle')) note(await idle(site));
    if (has('busy')) {
      note(await busy(site));
      note({ sent_per_changed: await sentPerChanged(site, 'busy0') });
      note({
        move_pause_s: Math.max(
          await movePauseS(site, 'busy0', 'n1', 'n2'),
          await movePauseS(site, 'busy0', 'n2', 'n1'),
        ),
      });
    }
    if (has('failover'))
      note({
        failover_s: await failoverS(site, 'busy0', 'n1', (host) => site.untilReplicated(host, 'busy0')),
      });
  } finally {
    await site.close();
  }
  if (has('failover'))
    await withLabConsole({ name: 'breplica', hosts: 3, deployed: true }, async (console_, lab) => {
      await Recorder.start(lab, 'n1', 'busy0');
      const shared_failover_s = await failoverS(
        new ReplicaSite(console_, ['n1', 'n2', 'n3']),
        'busy0',
        'n1',
        () => sleep(20_000),
      );
      note({ shared_failover_s, beyond_shared_s: figures.failover_s - shared_failover_s });
    });
  return {
    bench: 'replica',
    ...Object.fromEntries(
      Object.entries(figures).map(([name, value]) => [name, Math.round(100 * value) / 100]),
    ),
  };
}
