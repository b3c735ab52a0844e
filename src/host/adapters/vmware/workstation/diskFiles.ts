import { z } from 'zod';
import type { DiskFiles } from '../../../ports/diskFiles.ts';
import { type OpenNamed, openVmdk } from '../vmdk/openVmdk.ts';
import { beside } from './describe.ts';
import { remoteFile } from './disks.ts';
import type { Remote } from './remote.ts';

/** The files that it takes to open this disk. */
export async function diskFiles(remote: Remote, descriptor: string): Promise<DiskFiles> {
  const paths: string[] = [];
  const open: OpenNamed = (written, by) => {
    const path = beside(by?.name ?? descriptor, written);
    paths.push(path);
    return remoteFile(remote, path);
  };
  await openVmdk(await open(descriptor), open);
  const state = z.object({ fileSystem: z.number(), identity: z.string(), changedNs: z.string() });
  const schema = z.object({ bootId: z.string(), files: z.array(state).length(paths.length) });
  return await remote.value(schema, 'states', [paths], { what: `look at the files of ${descriptor}` });
}
