import { join } from 'node:path';
import { recorderDisks, recordsOf } from '../backup/recorder.ts';
import { must } from '../command.ts';
import { Lab } from '../lab.ts';
import { rootDirectory } from '../names.ts';

/** The number of records on the disks of a `Recorder` that does not write now. Rejects if they are of two moments. */
export async function recordsIn(lab: Lab, host: string, files: string): Promise<number> {
  const raws = recorderDisks.map((disk) => join(lab.sharedDirectory, `${disk}.raw`));
  for (const [index, disk] of recorderDisks.entries())
    await must([
      'sh',
      '-c',
      `qemu-img convert -U -O raw ${rootDirectory(lab.name, host)}${files.replace('DISK', disk)} ${raws[index]}`,
    ]);
  return await recordsOf(raws[0], raws[1]);
}
