import type { Manifest } from '../../../../src/host/backup/targets/repository/points/manifest.ts';
import { BackupSite } from '../../../lab/backup/site.ts';
import { sharedMountPoint as shared } from '../../../lab/names.ts';
import type { Recording } from '../../formats/recording.ts';
import { LabRecorder } from './labRecorder.ts';

/** Unlike the site's own repository, this one cannot clone, so its points are compressed and build on each other. */
const repository = `${shared}/chain`;
/** With this mask, OpenSSL does not see the SHA instructions, so new disks get BLAKE3. */
const vmcl = `OPENSSL_ia32cap=':~0x20000000' node ${shared}/vmcl.cjs backup`;

/** A lab host makes a compressed chain with BLAKE3 and manifests of format 2, and merges a point into the next. */
export async function recordHashes(): Promise<Recording> {
  const site = await BackupSite.open(process.env.MINIME_LAB ?? 'samples');
  try {
    const recorder = new LabRecorder(site.lab);
    await site.lab.addVm(site.host, { name: 'web' });
    // The disk has a frame of zstd, data that does not shrink, a hole, and a last block that is not whole.
    await recorder.shell(`cd ${shared}; mkdir -p /etc/minime
      { seq 20000; head -c 8k /dev/urandom; } >data; truncate -s 1M data; seq 1000 >>data; truncate -s 1030k data
      qemu-img convert -f raw -O qcow2 data web.qcow2; virsh start --paused web
      ${vmcl} init ${repository} --on-system-disk`);
    const sums: Record<string, string> = {};
    const backUp = async (...changes: string[]): Promise<string> => {
      for (const change of [...changes, 'flush'])
        await recorder.shell(
          `virsh qemu-monitor-command web --hmp 'qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend "${change}"'`,
        );
      const output = await recorder.shell(`${vmcl} run web -r ${repository} --reserve 10 --json`);
      const { vm, name, format, disks } = JSON.parse(output) as Manifest;
      if (format !== 2 || disks[0]?.hashes.kind !== 'blake3')
        throw new Error(`This has no BLAKE3: ${output}`);
      const sum = await recorder.shell(
        `cd ${shared}; qemu-img convert -U -O raw web.qcow2 data; sha256sum data`,
      );
      sums[`${vm.uuid}/${name}/vda`] = sum.slice(0, 64);
      return name;
    };
    const merged = await backUp();
    await backUp('write -P 1 4k 4k', 'write -P 2 256k 64k');
    await backUp('write -P 3 260k 4k', 'write -z 64k 64k');
    await backUp('write -P 4 1026k 4k');
    await recorder.shell(`${vmcl} delete web ${merged} -r ${repository} --yes`);
    recorder.keep('a compressed chain with BLAKE3', {
      files: await recorder.files({ repository }),
      sums: Object.fromEntries(Object.entries(sums).filter(([disk]) => !disk.includes(merged))),
    });
    return recorder.recording;
  } finally {
    await site.lab.down();
  }
}
