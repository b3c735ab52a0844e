import type { BootReport } from '../../../../../contract/backups/backupWork.ts';
import type { Storage } from '../../../targets/openRepository.ts';
import type { Source } from '../../../targets/repository/images/readChecked.ts';
import { noteBoot } from '../../../targets/repository/points/bootNotes.ts';
import { imageOf } from '../../../targets/repository/points/points.ts';
import { imageBelow } from '../served/imageBelow.ts';
import { contentHere, isOfVmware } from '../vmwareContent.ts';
import type { BootedDisk, BootOptions, Boots } from './boots.ts';

/** Starts a restore point to see whether it boots, and stores the result beside it. */
export async function testBoot(
  { host, boots, images }: Storage & { boots: Boots },
  { points, point }: Omit<Source, 'signal'>,
  options: BootOptions,
): Promise<BootReport> {
  const { disks, consistency, checkpoint } = point.manifest;
  const { content, patches, notes, lostKvm } = await contentHere(
    host,
    { images, points, point },
    { isTest: true },
  );
  const booted = new Map<string, BootedDisk>();
  for (const disk of disks) {
    const below =
      images.layer === undefined
        ? imageOf(points, point, disk)
        : await imageBelow(host, { points, point }, disk);
    booted.set(disk.target, { below, size: disk.size, patches: patches.get(disk.target) });
  }
  const vm = {
    content,
    lostKvm,
    disks: booted,
    // A point of a VM that was off is also `clean`, but has no checkpoint.
    hadAgent: consistency === 'clean' && checkpoint !== null && !isOfVmware(point),
    keepsCards: isOfVmware(point),
  };
  const { report, screen } = await boots.run(vm, options);
  const noted = { at: host.clock.now(), ...report, text: [report.text, ...notes].join(' ') };
  // Read-only repositories can be tested too.
  await noteBoot(point, noted, screen).catch(() => undefined);
  return noted;
}
