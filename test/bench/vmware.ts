import { randomBytes, randomInt } from 'node:crypto';
import { MiB } from '../../src/util/units.ts';
import type { EsxiHost } from '../lab/esxi/host.ts';
import { sharedMountPoint } from '../lab/names.ts';
import { linux, repository, VmwareLab } from '../lab/vmware/vmwareLab.ts';
import { nfcAgainstTls } from './nfc.ts';
import { quantile } from './quantile.ts';

const vm = 'bench';
const slot = 'scsi0:0';
const areaBytes = 64 * 1024;
/** All of it is data. */
const diskMib = Number(process.env.BENCH_GIB ?? 4) * 1024;
const rounds = Number(process.env.BENCH_ROUNDS ?? 3);

/** Runs a shell command, and prints its seconds and the KiB of its largest process. */
const timing = `
import os, resource, subprocess, sys, time
os.sync()
start = time.monotonic()
subprocess.run(['sh', '-ec', sys.argv[1]], check=True, stdout=subprocess.DEVNULL)
print(time.monotonic() - start, resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)`;

const median = (values: number[]): number =>
  Math.round(
    100 *
      quantile(
        values.toSorted((one, other) => one - other),
        0.5,
      ),
  ) / 100;

async function timed(site: VmwareLab, script: string): Promise<{ seconds: number; mb: number }> {
  const [seconds = 0, kib = 0] = (await site.lab.exec(linux, ['python3', '-c', timing, script]))
    .split(' ')
    .map(Number);
  return { seconds, mb: (kib * 1024) / 1e6 };
}

/** 1 % of the disk, in random places. Resolves with the bytes. */
async function change(host: EsxiHost): Promise<number> {
  const all = (diskMib * MiB) / areaBytes;
  const places = new Set<number>();
  while (places.size < all / 100) places.add(randomInt(all));
  for (const place of places) await host.write(vm, slot, place * areaBytes, randomBytes(areaBytes));
  return places.size * areaBytes;
}

/** As ghettoVCB: a snapshot and a thin clone, which is then copied over SSH. */
async function wholeClone(site: VmwareLab, host: EsxiHost): Promise<number> {
  const { id, disks } = await host.vm(vm);
  const clone = `${host.datastorePath('datastore1')}/clone`;
  const ssh = `ssh -i /root/bench -o StrictHostKeyChecking=no -o LogLevel=error root@${host.address}`;
  const { seconds } = await timed(
    site,
    `${ssh} 'vim-cmd vmsvc/snapshot.create ${id} ghetto "" 0 0 && vmkfstools -i ${disks[slot]} ${clone}.vmdk -d thin && vim-cmd vmsvc/snapshot.removeall ${id}'
     ${ssh} cat ${clone}-flat.vmdk > ${sharedMountPoint}/clone.raw
     sync ${sharedMountPoint}/clone.raw
     ${ssh} vmkfstools -U ${clone}.vmdk`,
  );
  await site.lab.exec(linux, ['rm', `${sharedMountPoint}/clone.raw`]);
  return seconds;
}

/** Backups and a move on a simulated ESXi host, whose `vim-cmd` takes a second, as on a real one. */
export async function vmwareBench(): Promise<object> {
  const nfc = await nfcAgainstTls(rounds);
  const site = await VmwareLab.start('bvm', { switches: { vimCmdMs: 1000 } });
  try {
    const host = site.site.host('e1');
    await site.add(host);
    await site.probes();
    await site.lab.exec(linux, ['ssh-keygen', '-q', '-t', 'ecdsa', '-N', '', '-f', '/root/bench']);
    host.authorize(await site.lab.exec(linux, ['cat', '/root/bench.pub']));
    await host.addVm({ name: vm, disks: [{ sizeMiB: diskMib }] });
    for (let at = 0; at < diskMib; at += 16) await host.write(vm, slot, at * MiB, randomBytes(16 * MiB));
    await site.sees(vm);
    const backUp = `vmcl backup run ${vm} -r ${repository} --limit 0 --json`;
    const full = await timed(site, backUp);
    const all = [];
    for (let round = 0; round < rounds; round++) {
      await site.tidy();
      const changed = await change(host);
      const before = (await host.counts()).nfcBytes;
      const ours = await timed(site, backUp);
      const read = (await host.counts()).nfcBytes - before;
      await site.tidy();
      all.push({ ...ours, read: read / changed, clone: await wholeClone(site, host) });
      console.error(JSON.stringify(all.at(-1)));
    }
    // Its guest is a boot sector, which shuts down and boots at once.
    await host.addVm({ name: 'moved', guest: 'records', disks: [{ sizeMiB: diskMib }] });
    await site.sees('moved');
    await site.prepare('moved');
    const { forecastS } = await site.move('moved', 'ready', 300);
    return {
      bench: 'vmware',
      read_per_changed: median(all.map(({ read }) => read)),
      incremental_ratio: median(all.map(({ seconds, clone }) => seconds / clone)),
      nfc_ratio: median(nfc.map(({ nfcRate, tlsRate }) => nfcRate / tlsRate)),
      downtime_beyond_guest_s: median([await site.switchOver(host, 'moved')]),
      peak_mb: Math.round(Math.max(full.mb, ...all.map(({ mb }) => mb))),
      forecast_s: forecastS,
      full_s: median([full.seconds]),
      incremental_s: median(all.map(({ seconds }) => seconds)),
      clone_s: median(all.map(({ clone }) => clone)),
      nfc_mib_s: median(nfc.map(({ nfcRate }) => nfcRate)),
    };
  } finally {
    await site.lab.down();
  }
}
