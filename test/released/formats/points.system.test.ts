import { createHash } from 'node:crypto';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Program } from '../program.ts';
import { Release } from '../release.ts';
import { allMoments } from './moments.ts';
import { hostAt } from './sample.ts';

function newFolder(): string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'minime-points-')));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** Restores a point with the program in `folder`, and resolves with the SHA-256 of each disk, by its name. */
async function restored(
  vmcl: Program,
  folder: string,
  place: string,
  [vm = '', point = '']: string[],
): Promise<Record<string, string>> {
  const into = ['--into', mkdtempSync(join(folder, 'into-')), '--format', 'raw'];
  const argv = ['backup', 'restore', vm, '-r', place, '--point', point, ...into];
  const { disks } = await vmcl.json<{ disks: { target: string; path: string }[] }>(argv);
  return Object.fromEntries(
    disks.map(({ target, path }) => [target, createHash('sha256').update(readFileSync(path)).digest('hex')]),
  );
}

test.each(allMoments().filter(({ sums, vault }) => sums !== undefined && vault === undefined))(
  'vmcl restores $name, byte for byte',
  async (moment) => {
    const folder = newFolder();
    hostAt(moment, folder);
    // A host that is not set up signs with a key of its own.
    const [from, to] = existsSync(join(folder, 'etc')) ? ['etc', 'etc/minime'] : ['state', 'var/lib/minime'];
    cpSync(join(folder, from), join(folder, 'host', to), { recursive: true });
    const vmcl = await Program.build(folder, moment.at);
    vmcl.addTools();
    const sums: Record<string, string> = {};
    for (const point of new Set(Object.keys(moment.sums ?? {}).map((disk) => join(disk, '..')))) {
      const disks = await restored(vmcl, folder, join(folder, 'repository'), point.split('/'));
      for (const [disk, sum] of Object.entries(disks)) sums[`${point}/${disk}`] = sum;
    }
    expect(sums).not.toEqual({});
    expect(sums).toEqual(moment.sums);
  },
);

test('a new host restores each point of a vault of format 1 with the sheet alone', async () => {
  const folder = newFolder();
  const release = new Release('0.4.0', join(import.meta.dirname, '../0.4.0'));
  const { sheetKey, sums } = release.json<{ sheetKey: string; sums: object[] }>(
    '../vault/format-1/facts.json',
  );
  cpSync(release.path('vmware/single/host/etc'), join(folder, 'host/etc'), { recursive: true });
  cpSync(release.path('../vault/format-1/vault'), join(folder, 'vault'), { recursive: true });
  for (const path of ['var/lib', 'run']) mkdirSync(join(folder, 'host', path, 'minime'), { recursive: true });
  writeFileSync(join(folder, 'sheet.json'), JSON.stringify({ sheetKey }));
  const vmcl = await Program.build(folder, release.facts.at);
  vmcl.addTools();
  const options = ['--secrets', join(folder, 'sheet.json'), '--read-only', '--intruder', 'none', '--yes'];
  await vmcl.json(['backup', 'vault', 'add', 'far', join(folder, 'vault'), ...options]);
  for (const [index, day] of [17, 18, 19].entries())
    expect(
      await restored(vmcl, folder, 'vault://far', ['payroll-database', `2026-12-${day}T02-00-00Z`]),
    ).toEqual(sums[index]);
});
