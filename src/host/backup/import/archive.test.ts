import { Header, Pax } from 'tar';
import { expect, it } from 'vitest';
import { SourceFile } from '../../adapters/vmware/vmdk/sourceFile.ts';
import { archiveFiles } from './archive.ts';

/** Makes an archive with one file of three bytes, which follows this extended header. */
function archiveWith(extended: Buffer): SourceFile {
  const member = Buffer.alloc(2048);
  new Header({ path: 'short', type: 'File', size: 3 }).encode(member);
  const bytes = Buffer.concat([extended, member]);
  const read = async (into: Buffer, at: number, length: number, position: number) => ({
    bytesRead: bytes.copy(into, at, position, position + length),
  });
  return new SourceFile({ read }, 'web.ova', bytes.length);
}

it.each(['Größe.vmdk', 'web.ovf\n9 size=0\nx', 'web.ovf\rx', 'a GNU.sparse.b'])(
  'reads the whole name %j, and nothing in it as a setting',
  async (path) => {
    const files = await archiveFiles(archiveWith(new Pax({ path, uname: 'anna' }).encode()));
    expect(files.names).toEqual([path]);
    expect((await files.open(path)).size).toBe(3);
  },
);

it.each(['00', '05', '99', 'xx'])(
  'refuses an extended header whose record has the length %s',
  async (length) => {
    const extended = new Pax({ path: 'web.ovf' }).encode();
    extended.write(length, 512);
    await expect(archiveFiles(archiveWith(extended))).rejects.toThrow('web.ova is damaged');
  },
);
