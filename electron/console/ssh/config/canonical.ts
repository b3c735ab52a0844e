import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { MinimeError } from '../../../../src/contract/errors.ts';
import { placeOf } from './lines.ts';
import type { HostSettings } from './settings.ts';

export const isCanonicalizing = (settings: HostSettings): boolean =>
  settings.flag('canonicalizehostname', { always: true }) === true;

/** The name after CanonicalizeHostname: with the first of CanonicalDomains under which it exists. */
export async function canonicalName(
  name: string,
  settings: HostSettings,
  exists: (name: string) => Promise<boolean> = resolves,
): Promise<string> {
  if (!isCanonicalizing(settings) || isIP(name) !== 0) return name;
  const isAlways = settings.one('canonicalizehostname')?.toLowerCase() === 'always';
  if (settings.proxy() !== undefined && !isAlways) return name;
  const isAbsolute = name.endsWith('.');
  if (!isAbsolute && name.split('.').length - 1 > Number(settings.one('canonicalizemaxdots') ?? 1))
    return name;
  const domains = settings.line('canonicaldomains')?.words.filter((word) => word.toLowerCase() !== 'none');
  const candidates = isAbsolute
    ? [name.slice(0, -1)]
    : (domains ?? []).map((domain) => `${name}.${domain.replace(/\.$/, '')}`);
  for (const candidate of candidates) if (await exists(`${candidate}.`)) return candidate;
  const fallback = settings.line('canonicalizefallbacklocal');
  if (fallback === undefined || settings.flag(fallback.keyword) === true) return name;
  throw new MinimeError({
    kind: 'unreachable',
    message: `The name ${name} could not be resolved in any of the CanonicalDomains.`,
    cause: `${placeOf(fallback)} forbids trying it without them.`,
    remedy: "Check the spelling and this machine's DNS, or enter the IP address.",
  });
}

function resolves(name: string): Promise<boolean> {
  return lookup(name).then(
    () => true,
    () => false,
  );
}
