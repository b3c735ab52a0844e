import { setTimeout as sleep } from 'node:timers/promises';
import { backupDefaults } from '../../../src/contract/backups/defaults.ts';
import { MiB } from '../../../src/util/units.ts';
import type { Recorder } from '../../lab/backup/recorder.ts';
import { sharedMountPoint } from '../../lab/names.ts';
import { type BenchHost, type BenchVm, ownProgram } from './benchHost.ts';
import { inRounds, median, rounded } from './figures.ts';

/** The parts that measure Minime without a rival. */

/** Thirty increments of 1 %, all kept. As the agent does, it has images cloned between them, which is timed apart. */
export async function aged(host: BenchHost, vm: BenchVm): Promise<object> {
  const folder = await host.repository('aged');
  const keepAll = { retention: { ...backupDefaults.retention, last: 100 } };
  await host.backUp(vm, folder, keepAll);
  const before = await host.settle();
  let [changed, ahead] = [0, 0];
  const times = await inRounds(async () => {
    changed += await host.change(vm, 0.01);
    await host.settle();
    const { seconds, result } = await host.backUp(vm, folder, keepAll);
    if (result.isSlowToClone) ahead = (await host.work('clone-ahead', { folder, vm: vm.uuid })).seconds;
    return seconds;
  }, 30);
  const stored = (await host.settle()) - before;
  await host.site.shell(`rm -r ${folder}`);
  const againstSecond = (seconds = Number.NaN): number => rounded(seconds / (times[1] ?? Number.NaN));
  return {
    aged_ratio: againstSecond(times.at(-1)),
    aged_worst_ratio: againstSecond(Math.max(...times)),
    aged_mean_ratio: againstSecond(times.reduce((sum, one) => sum + one) / times.length),
    aged_stored_ratio: rounded(stored / changed),
    aged_ahead_s: rounded(ahead),
    aged_s: times.map(rounded),
  };
}

/** Through the host's own sshd. Its loopback interface counts both directions, with the login and all headers. */
export async function ssh(host: BenchHost, vm: BenchVm): Promise<object> {
  const { site } = host;
  const folder = await host.repository('served');
  const [, hostKey] = (await site.shell('cat /etc/ssh/ssh_host_ed25519_key.pub')).split(/\s/);
  const place = `ssh://root@${site.lab.host(site.host).address}${folder}#${hostKey}`;
  await site.shell(
    `node ${ownProgram} backup ssh-key '${place}' --program ${ownProgram} >>/root/.ssh/authorized_keys`,
  );
  const sent = async (): Promise<number> =>
    Number(await site.shell('cat /sys/class/net/lo/statistics/tx_bytes'));
  const full = await host.backUp(vm, place);
  const increments = await inRounds(async () => {
    const [changed, before] = [await host.change(vm, 0.01), await sent()];
    const { seconds } = await host.backUp(vm, place);
    return { seconds, ratio: ((await sent()) - before) / changed };
  });
  await site.shell(`rm -r ${folder}`);
  return {
    sent_per_changed: median(increments.map(({ ratio }) => ratio)),
    ssh_s: { full: rounded(full.seconds), incremental: median(increments.map(({ seconds }) => seconds)) },
  };
}

/** The guest's writes per second during a full backup with the default limit of jobs, divided by those without a backup. */
export async function guest(host: BenchHost, vm: BenchVm, recorder: Recorder): Promise<object> {
  const folder = await host.repository('guest');
  await host.site.shell(`virsh resume ${vm.name}`);
  const rate = async (during: () => Promise<unknown>): Promise<number> => {
    const [before, start] = [await recorder.writes(), performance.now()];
    await during();
    return ((await recorder.writes()) - before) / (performance.now() - start);
  };
  const atRest = await rate(() => sleep(10_000));
  const inBackup = await rate(() => host.backUp(vm, folder, { limit: backupDefaults.limit }));
  await host.site.shell(`virsh suspend ${vm.name} && rm -r ${folder}`);
  return { guest_write_share: rounded(inBackup / atRest) };
}

/** A VM that has been off since before its last backup. */
export async function off(host: BenchHost, vm: BenchVm): Promise<object> {
  const folder = await host.repository('off');
  await host.site.shell(`virsh destroy ${vm.name}`);
  // The times of a file that has only just changed cannot show that it stays unchanged.
  await sleep(5000);
  await host.backUp(vm, folder);
  const times = await inRounds(async () => (await host.backUp(vm, folder)).seconds);
  await host.site.shell(`virsh start ${vm.name} --paused && rm -r ${folder}`);
  return { off_unchanged_s: median(times), off_s: times.map(rounded) };
}

/** A change of 4 KiB, with 3 MiB of data on 2 TiB. It replaces the VM's large disk. */
export async function sparse(host: BenchHost, vm: BenchVm): Promise<object> {
  const { site } = host;
  // Its file system shares no blocks, so that each point has a list of hashes of its own.
  const folder = `${sharedMountPoint}/chained`;
  await site.shell(`set -e; virsh destroy ${vm.name}; rm ${vm.image}; qemu-img create -q -f qcow2 ${vm.image} 2T
    for at in 0 700G 2047G; do qemu-io -c "write -q -P 1 $at 1M" ${vm.image}; done
    virsh start ${vm.name} --paused`);
  await site.mustVmcl('init', folder, '--on-system-disk');
  const only = { exclude: [{ disk: 'vda' }, { disk: 'vdb' }] };
  const used = async (): Promise<number> => Number.parseInt(await site.shell(`du -sB1 ${folder}`), 10);
  await host.backUp(vm, folder, only);
  const figures = await inRounds(async () => {
    await host.change({ ...vm, dataMib: 1 }, 4096 / MiB);
    const before = await used();
    const backup = await host.backUp(vm, folder, only);
    const verify = await host.work('verify', { folder, vm: vm.uuid, point: backup.result.point.name });
    return { stored: ((await used()) - before) / MiB, backup, verify };
  });
  return {
    sparse_stored_mib: median(figures.map(({ stored }) => stored)),
    sparse_backup_s: median(figures.map(({ backup }) => backup.seconds)),
    sparse_verify_s: median(figures.map(({ verify }) => verify.seconds)),
  };
}
