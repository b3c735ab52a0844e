import { defineSeeded } from '../../../lab/backup/restorePlaces.ts';
import { BackupSite } from '../../../lab/backup/site.ts';
import type { Recording } from '../../formats/recording.ts';
import { LabRecorder } from './labRecorder.ts';

/** A lab host backs up a VM that has a CD and a file for fw_cfg. */
export async function recordMedia(): Promise<Recording> {
  const site = await BackupSite.open(process.env.MINIME_LAB ?? 'samples');
  try {
    const recorder = new LabRecorder(site.lab);
    await defineSeeded(site);
    await site.backUp('seeded');
    await site.shell('mkdir -p /etc/minime');
    recorder.keep('a point with media', { files: await recorder.files({ repository: site.repository }) });
    return recorder.recording;
  } finally {
    await site.lab.down();
  }
}
