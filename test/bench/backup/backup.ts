import { Recorder } from '../../lab/backup/recorder.ts';
import { BackupSite } from '../../lab/backup/site.ts';
import { sharedMountPoint } from '../../lab/names.ts';
import { aged, guest, off, sparse, ssh } from './alone.ts';
import { BenchHost, type BenchVm } from './benchHost.ts';
import { night } from './night.ts';
import { pairs } from './pairs.ts';

/** By default 2 GiB, half of it data. Of a larger disk, a quarter is data. */
const diskMib = Number(process.env.BENCH_GIB ?? 2) * 1024;
const dataMib = Math.max(1024, diskMib / 4);
const name = 'recorder';
const image = `${sharedMountPoint}/bench.qcow2`;

const diskXml = `
    <disk type='file' device='disk'>
      <driver name='qemu' type='qcow2'/>
      <source file='${image}'/>
      <target dev='vdc' bus='virtio'/>
    </disk>`;

type Part = (host: BenchHost, vm: BenchVm, recorder: Recorder) => Promise<object>;
/** They run in this order: `sparse` replaces the large disk, and `night` installs the agent. */
const parts: Record<string, Part> = { pairs, aged, ssh, guest, off, sparse, night };

/** Measures backups and restores in a lab host. `BENCH_PARTS=pairs,aged` selects parts. */
export async function backupBench(): Promise<object> {
  const chosen = chosenParts();
  const site = await BackupSite.open(
    'bbak',
    (line) => console.error(line),
    Math.max(16, Math.ceil((6 * dataMib) / 1024)),
  );
  try {
    const host = await BenchHost.prepare(site);
    await host.makeImage(image, diskMib, dataMib);
    const recorder = await Recorder.start(site.lab, site.host, name, diskXml);
    // An emulated guest that writes uses a whole CPU core, and its writes would be counted as stored data.
    await site.shell(`virsh suspend ${name}`);
    const vm = { name, uuid: (await site.shell(`virsh domuuid ${name}`)).trim(), image, disk: 2, dataMib };
    const all = { bench: 'backup', disk_mib: diskMib, data_mib: dataMib };
    for (const [title, part] of chosen) {
      await host.settle();
      const start = performance.now();
      const figures = await part(host, vm, recorder);
      console.error(
        `${title} took ${Math.round((performance.now() - start) / 1000)} s: ${JSON.stringify(figures)}`,
      );
      Object.assign(all, figures);
    }
    return { ...all, peak_mb: host.peakMb === 0 ? undefined : host.peakMb };
  } finally {
    await site.lab.down();
  }
}

function chosenParts(): [string, Part][] {
  const known = Object.keys(parts);
  const wanted = process.env.BENCH_PARTS?.split(',').map((title) => title.trim()) ?? known;
  const unknown = wanted.find((title) => !known.includes(title));
  if (unknown !== undefined)
    throw new Error(`BENCH_PARTS names "${unknown}". Choose from: ${known.join(', ')}.`);
  return Object.entries(parts).filter(([title]) => wanted.includes(title));
}
