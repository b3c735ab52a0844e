import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../../scripts/build/targets.ts';
import { helpOf, offeredBy } from '../help.ts';
import type { Program } from '../program.ts';
import type { Release } from '../release.ts';
import { put } from './output.ts';

/** Saves the help of all commands: those that a help lists, and the hidden ones of `before` and of the reference. Returns their number. */
export async function saveHelp(vmcl: Program, before: Release, to: string): Promise<number> {
  const commands = new Set(
    before.names('help').map((name) => offeredBy(before.text(`help/${name}`)).command),
  );
  const reference = readFileSync(join(root, 'docs/reference/vmcl.md'), 'utf8');
  for (const command of reference.match(/(?<=^### )vmcl .+/gm) ?? []) commands.add(command);
  for (const command of commands) {
    const help = await helpOf(vmcl, command);
    put(to, `help/${command.replaceAll(' ', '_')}.txt`, help);
    const listed = help.split(/^Commands:$/m)[1] ?? '';
    for (const [, name] of listed.matchAll(/^ {2}(?!help\b)([a-z][\w-]*)/gm))
      commands.add(`${command} ${name}`);
  }
  return commands.size;
}

/**
 * Has the program write a repository: it copies the restore points of `before` one by one, which gives a chain of
 * its own with the same content. `work`: the folder that the program was built in.
 */
export async function saveRepository(
  vmcl: Program,
  before: Release,
  work: string,
  to: string,
): Promise<void> {
  const [source, target] = [join(work, 'source'), join(work, 'target')];
  const sums = before.text('backup/restored.sha256');
  const points = [
    ...new Set(before.lines('backup/restored.sha256').map((line) => line.split(/ +|\//)[1] ?? '')),
  ];
  await vmcl.json(['backup', 'init', target, '--on-system-disk']);
  for (const latest of points) {
    rmSync(source, { recursive: true, force: true });
    cpSync(before.path('backup/repository'), source, { recursive: true });
    const vm = readdirSync(source).find((name) => name.length === 36) ?? '';
    for (const later of points.filter((name) => name > latest))
      rmSync(join(source, vm, later), { recursive: true });
    await vmcl.json(['backup', 'trust', '-r', source]);
    await vmcl.json(['backup', 'copy', 'web', '-r', source, '--to', target]);
  }
  await vmcl.json(['backup', 'verify', '-r', target]);
  await vmcl.json(['backup', 'keep', 'web', points[0] ?? '', '-r', target]);
  cpSync(target, join(to, 'backup/repository'), { recursive: true });
  put(to, 'backup/restored.sha256', sums);
}

/** Runs the commands that need no cluster, and saves their JSON. Returns their lines of `commands.tsv`. */
export async function saveReplays(
  vmcl: Program,
  before: Release,
  work: string,
  to: string,
): Promise<string[]> {
  const sample = join(work, 'srv/vms/sample');
  const lines = before.lines('json/commands.tsv').filter((line) => line.split('\t')[1] === 'replay');
  for (const line of lines) {
    const [name, , code, args = ''] = line.split('\t');
    rmSync(sample, { recursive: true, force: true });
    mkdirSync(join(sample, 'disks'), { recursive: true });
    cpSync(join(to, 'backup/repository'), join(sample, 'repository'), { recursive: true });
    if (args.includes('/other')) await vmcl.run('backup', 'init', join(sample, 'other'), '--on-system-disk');
    const argv = args.split(' ').map((word) => word.replace(/^\/srv\/vms\/sample/, sample));
    // Only a folder on a physical disk has `sameDisk`, and tests may run in memory.
    const output = JSON.stringify(await vmcl.json(argv, Number(code)), (key, value: unknown) =>
      key === 'sameDisk' ? undefined : value,
    );
    put(to, `json/${name}.json`, `${output.replaceAll(work, '')}\n`);
  }
  return lines;
}
