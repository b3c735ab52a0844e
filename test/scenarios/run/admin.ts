import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect } from 'vitest';
import * as steps from '../../../src/embedded/testing/moveSteps.ts';
import { type VmwareSite, vmFolder } from '../../../src/embedded/testing/vmwareSite.ts';
import { domainOf } from '../../../src/embedded/world/domains.ts';
import { runVmcl } from '../../../src/host/api/cli/run.ts';
import { boot, expectDone, kill, ofWeb, restore, uuid } from './web.ts';

export async function vmcl(site: VmwareSite, host: string, words: string): Promise<string> {
  const output = new PassThrough();
  const terminal = { input: Readable.from([]), output, error: output };
  let code = -1;
  await site.outcome(runVmcl(site.host(host), words.split(' '), terminal, (exit) => void (code = exit)));
  output.end();
  return `${code}: ${await text(output)}`;
}

/** What the admin was told. */
export const told = async (site: VmwareSite): Promise<string> =>
  [
    ...site.mails,
    ...new Set(
      (await site.problems()).map(({ id, title, cause, remedy }) => `${id}: ${title} ${cause} ${remedy}`),
    ),
  ].join('\n');

/** As `virsh define`. */
export function redefine(site: VmwareSite, host: string, edit: (xml: string) => string): void {
  const { domains, boot: up } = site.cluster.host(host);
  const { content } = domains.get(uuid) ?? expect.unreachable();
  domains.set(uuid, domainOf({ ...content, xml: edit(content.xml) }));
  site.cluster.vmsChanged(up ?? expect.unreachable());
}
export const withoutMetadata = (xml: string): string => xml.replace(/<metadata>.*<\/metadata>/s, '');

export function fillSystemDisk(site: VmwareSite, host: string): void {
  const { files } = site.cluster.options;
  const open = files.open.bind(files);
  files.open = (path, flags, ...rest) =>
    path.includes(`/${host}/state/`) && (typeof flags === 'number' ? (flags & 3) !== 0 : flags !== 'r')
      ? Promise.reject(Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC' }))
      : open(path, flags, ...rest);
}

export async function restoreToShared(site: VmwareSite, host: string): Promise<void> {
  const to = { kind: 'in-place', folder: vmFolder, start: 'when-complete' } as const;
  const point = site.points('web')[0]?.name ?? '';
  expectDone(await site.task(host, await site.ask(host, { kind: 'restore', ...ofWeb, point, to })));
}

export async function withOutdatedOnN3(site: VmwareSite): Promise<void> {
  await kill(site, 'n3');
  expectDone(await restore(site, 'n1'));
  site.write('web');
  await boot(site, 'n3');
}

export const onEsxi = { linux: {}, vms: [steps.web], datastores: steps.localStores };
export const onSingle = { ...onEsxi, linux: { hosts: ['n1'], single: true } };
