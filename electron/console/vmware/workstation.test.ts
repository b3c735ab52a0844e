import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { folderSchema } from '../../../src/contract/folder.ts';
import { parentFolders } from './workstation.ts';

test('both lists give the parents of the folders of their VMs', () => {
  const lines = [
    ...['Total running VMs: 2', '/srv/my vms/web/web.vmx', '/top/top.vmx', 'Error: no such host'],
    ...['vmlist1.config = "/mnt/|22nas|22 |C3|A4/db/DB.VMX"\r', 'vmlist2.config = "folder1"'],
    ...['vmlist3.config = ""', 'vmlist4.config = "/a|0A/etc/b/b.vmx"', '/a/../etc/b/b.vmx', 'a/b/c.vmx'],
  ];
  expect(parentFolders(lines)).toEqual(['/srv/my vms', '/mnt/"nas" ä']);
});

test('whatever a machine lists, each result is a folder that fits on one line', async () => {
  const piece = fc.oneof(
    fc.constantFrom('/', '/a', '..', '|0A', '|FF', '|', '\r', '\0', ' ', 'ä'),
    fc.string(),
  );
  const path = fc.array(piece, { maxLength: 6 }).map((pieces) => `/${pieces.join('')}/vm/vm.vmx`);
  const line = fc.oneof(
    path,
    path.map((vmx) => `vmlist1.config = "${vmx}"`),
    fc.string(),
  );
  await fc.assert(
    fc.property(fc.array(line), (lines) => {
      for (const folder of parentFolders(lines)) {
        expect(folderSchema.safeParse(folder).success).toBe(true);
        expect(folder).not.toMatch(/\p{Cc}|^\/$/u);
      }
    }),
  );
});
