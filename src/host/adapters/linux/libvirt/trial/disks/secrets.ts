import { join } from 'node:path';
import { MinimeError } from '../../../../../../contract/errors.ts';
import type { TrialObstacle } from '../../../../../../contract/vm/trial.ts';
import { attribute, child, children, parseXml, type XmlElement } from '../../../../../../util/xml.ts';
import { type DiskSecret, secretsOfDisks } from '../../definitions/diskSecrets.ts';
import { namesIn, textAt } from '../../devices/sysfs.ts';
import { libvirtPaths } from '../../paths.ts';
import type { Virsh } from '../../virsh.ts';
import { obstacleOf } from '../obstacleOf.ts';

/** Its value in base64, or why there is none. `private`: libvirt uses it, but does not show it. */
export type Secret = { value: string } | 'private' | 'missing' | 'without value';

/** By uuid, or by usage if the VM refers to it that way. */
export type Secrets = ReadonlyMap<string, Secret>;

/** The secrets that the VM's disks need: for Ceph, iSCSI and encrypted images. */
export async function readSecrets(
  virsh: Pick<Virsh, 'run'>,
  xml: string,
  folder: string = libvirtPaths.secrets,
): Promise<Secrets> {
  const names = new Set(secretsOf(xml).map(nameOf));
  if (names.size === 0) return new Map();
  const lines = await virsh.run(['secret-list']);
  const found = [...names].map(async (name): Promise<[string, Secret]> => {
    const uuid = uuidIn(lines, name);
    return [name, uuid === undefined ? 'missing' : await valueOf(virsh, uuid, folder)];
  });
  return new Map(await Promise.all(found));
}

const uuidIn = (listed: string, name: string): string | undefined =>
  listed
    .split('\n')
    .map((line) => line.trim())
    .find((line) => line.startsWith(name) || line.endsWith(` ${name}`))
    ?.split(/\s/)[0];

/** The value of a `<secret>` in base64, also of a private one, which libvirt keeps in a file. Rejects with `not-found`. */
export async function secretValue(virsh: Pick<Virsh, 'run'>, secret: XmlElement): Promise<string> {
  const name = attribute(secret, 'uuid') || attribute(secret, 'usage');
  const uuid = name === '' ? undefined : uuidIn(await virsh.run(['secret-list']), name);
  const found = uuid === undefined ? 'missing' : await valueOf(virsh, uuid, libvirtPaths.secrets);
  if (typeof found !== 'string') return found.value;
  const kept = found === 'private' ? await textAt(join(libvirtPaths.secrets, `${uuid}.base64`)) : '';
  if (kept !== '') return kept;
  const why = {
    missing: 'libvirt on this host has no such secret',
    'without value': 'it has no value',
    private: 'libvirt does not give it away',
  };
  throw new MinimeError({
    kind: 'not-found',
    message: `The secret ${name} cannot be read: ${why[found]}.`,
    remedy: 'Define it there with its value: virsh secret-define, then virsh secret-set-value.',
  });
}

async function valueOf(virsh: Pick<Virsh, 'run'>, uuid: string, folder: string): Promise<Secret> {
  try {
    return { value: (await virsh.run(['secret-get-value', uuid])).trim() };
  } catch (error) {
    const said = error instanceof MinimeError ? (error.info.details ?? '') : '';
    if (said.includes('does not have a value')) return 'without value';
    if (!said.includes('secret is private')) throw error;
    // libvirt says so of those without a value too. One that exists only until the next boot has no file.
    const files = (await namesIn(folder)).filter((name) => name.startsWith(uuid));
    return files.length === 1 ? 'without value' : 'private';
  }
}

export function secretObstacles(xml: string, secrets: Secrets): TrialObstacle[] {
  const needed = new Map(secretsOf(xml).map((secret) => [nameOf(secret), secret]));
  return [...needed].flatMap(([name, secret]) => {
    const state = secrets.get(name);
    if (state === 'without value')
      return [obstacleOf(`Secret not found: secret '${name}' does not have a value`)];
    if (state !== 'missing') return [];
    const by = secret.uuid === '' ? 'usage' : 'uuid';
    return [obstacleOf(`Secret not found: no secret with matching ${by} '${name}'`)];
  });
}

const secretsOf = (xml: string): DiskSecret[] => secretsOfDisks(child(parseXml(xml, 'domain'), 'devices'));

const nameOf = ({ uuid, usage }: DiskSecret): string => uuid || usage;

/** What the disk needs to be reached, but not to be decrypted. */
export const secretOfServer = (disk: XmlElement | undefined): string | undefined =>
  [disk, child(disk, 'source')]
    .flatMap((place) => children(child(place, 'auth'), 'secret'))
    .map((secret) => attribute(secret, 'uuid') || attribute(secret, 'usage'))[0];
