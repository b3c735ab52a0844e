import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MinimeError } from '../../../../../contract/errors.ts';
import type { VmSpec } from '../../../../ports/hypervisor.ts';
import { libvirtPaths } from '../paths.ts';
import type { Virsh } from '../virsh.ts';
import { parseDomain } from './domainXml.ts';
import { withRealPaths } from './realPath.ts';
import { resolveVolumes } from './volumes.ts';

export interface Definition {
  name: string;
  xml: string;
  spec: VmSpec;
}

/**
 * The definitions of these VMs, or why one cannot be read. VMs that no longer exist are left out. Rejects if
 * libvirt does not answer.
 */
export async function readDefinitions(
  virsh: Virsh,
  uuids: readonly string[],
): Promise<Map<string, Definition | { unreadable: string }>> {
  const documents = await virsh.inactiveXml(uuids);
  const found = new Map<string, Definition | { unreadable: string }>();
  for (const uuid of uuids) {
    const xml = documents.get(uuid);
    if (xml !== undefined) found.set(uuid, await understood(virsh, xml));
    else {
      const reason = await virsh.whyNoXml(uuid);
      if (reason !== undefined) found.set(uuid, { unreadable: reason });
    }
  }
  return found;
}

/** True if libvirt keeps a definition of this VM on this host, whether it lists the VM or not. */
export async function hasDefinitionFile(
  uuid: string,
  folder: string = libvirtPaths.definitions,
): Promise<boolean> {
  for (const file of await readdir(folder)) {
    if (!file.endsWith('.xml')) continue;
    // A file may disappear meanwhile: VMs are often removed several at a time.
    const xml = await readFile(join(folder, file), 'utf8').catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return '';
      throw error;
    });
    if (xml.includes(`<uuid>${uuid}</uuid>`)) return true;
  }
  return false;
}

async function understood(virsh: Virsh, xml: string): Promise<Definition | { unreadable: string }> {
  try {
    const domain = parsedOnce(xml);
    return { name: domain.name, xml, spec: await withRealPaths(await resolveVolumes(virsh, domain)) };
  } catch (error) {
    if (error instanceof MinimeError && error.kind === 'unreachable') throw error;
    return { unreadable: errorText(error) };
  }
}

/** By XML: each sync reads the definitions of all VMs several times, and they hardly ever change. */
const parsed = new Map<string, ReturnType<typeof parseDomain>>();
/** Far more than a host has VMs. */
const mostParsed = 1000;

function parsedOnce(xml: string): ReturnType<typeof parseDomain> {
  const domain = parsed.get(xml) ?? parseDomain(xml);
  if (parsed.size >= mostParsed) parsed.clear();
  parsed.set(xml, domain);
  return domain;
}

/** The error as text for the screen. */
export const errorText = (error: unknown): string =>
  error instanceof MinimeError
    ? [error.info.message, error.info.cause].filter((part) => part !== undefined).join(' ')
    : error instanceof Error
      ? error.message
      : String(error);
