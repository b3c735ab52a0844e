import {
  type EsxiPlace,
  esxiPlaceSchema,
  type FoundEsxi,
} from '../../../../contract/console-api/calls/vmwareCalls.ts';
import type { KnownVmwareHost } from '../../../../contract/vmware/vmwareSettings.ts';
import { setUp as words } from '../texts/hosts.ts';

export type EsxiFields = Record<keyof EsxiPlace, string>;

/** True if it is that host: a reinstalled one has a new key, one that has moved a new address. */
export const isSameHost = (found: FoundEsxi, { hostKey, address, sshPort }: KnownVmwareHost): boolean =>
  hostKey === found.hostKey ||
  (address.toLowerCase() === found.address.toLowerCase() && sshPort === found.sshPort);

export function proposeFields(found: FoundEsxi, known: KnownVmwareHost | undefined): EsxiFields {
  const [own = ''] = found.name.split('.');
  // Unless it was given a name, ESXi calls itself localhost.
  const name = own === 'localhost' || own === '' ? found.address.replace(/[^\w.-]+/g, '-') : own;
  const { address, sshPort } = known ?? found;
  return {
    name: known?.name ?? name,
    address,
    sshPort: String(sshPort),
    apiPort: String(known?.apiPort ?? 443),
  };
}

const problemWords: EsxiFields = {
  ...{ name: words.nameProblem, address: words.addressProblem },
  ...{ sshPort: words.portProblem, apiPort: words.portProblem },
};

export function readFields(fields: EsxiFields): { value: EsxiPlace } | { problems: Partial<EsxiFields> } {
  const read = esxiPlaceSchema.safeParse({
    ...{ name: fields.name.trim(), address: fields.address.trim() },
    ...{ sshPort: Number(fields.sshPort), apiPort: Number(fields.apiPort) },
  });
  if (read.success) return { value: read.data };
  const wrong = read.error.issues.map(({ path }) => path[0]);
  return {
    problems: Object.fromEntries(Object.entries(problemWords).filter(([field]) => wrong.includes(field))),
  };
}
