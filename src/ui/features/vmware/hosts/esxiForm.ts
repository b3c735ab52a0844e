import {
  type EsxiPlace,
  esxiPlaceSchema,
  type FoundEsxi,
} from '../../../../contract/console-api/calls/vmwareCalls.ts';
import { workstationSchema } from '../../../../contract/vmware/vmwareAddress.ts';
import type { KnownVmwareHost } from '../../../../contract/vmware/vmwareSettings.ts';
import { wholeNumberIn } from '../../../components/fields/typedNumber.ts';
import { setUp as words } from '../texts/hosts.ts';

export type EsxiFields = Record<keyof EsxiPlace | 'folders', string>;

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
    folders: (known?.workstation ?? found.workstation)?.folders.join('\n') ?? '',
  };
}

const problemWords: Record<keyof EsxiPlace, string> = {
  ...{ name: words.nameProblem, address: words.addressProblem },
  ...{ sshPort: words.portProblem, apiPort: words.portProblem },
};

function readFolders(text: string): { folders: string[] } | { problem: string } {
  const lines = text.split('\n').flatMap((line) => line.trim() || []);
  const read = workstationSchema.shape.folders.safeParse(lines);
  if (!read.success) {
    const [issue] = read.error.issues;
    const line = lines[Number(issue?.path[0])];
    return { problem: issue && line ? words.folderProblem(line, issue.message) : words.foldersCount };
  }
  const folders = [...new Set(read.data)];
  for (const outer of folders) {
    const inner = folders.find((folder) => folder.startsWith(`${outer}/`));
    if (inner !== undefined) return { problem: words.folderWithin(inner, outer) };
  }
  return { folders };
}

export function readFields(
  fields: EsxiFields,
  hasFolders: boolean,
): { value: { host: EsxiPlace; folders: string[] | undefined } } | { problems: Partial<EsxiFields> } {
  const read = esxiPlaceSchema.safeParse({
    ...{ name: fields.name.trim(), address: fields.address.trim() },
    ...{ sshPort: wholeNumberIn(fields.sshPort), apiPort: wholeNumberIn(fields.apiPort) },
  });
  const listed = hasFolders ? readFolders(fields.folders) : { folders: undefined };
  if (read.success && 'folders' in listed) return { value: { host: read.data, ...listed } };
  const wrong = read.error?.issues.map(({ path }) => path[0]) ?? [];
  const problems = Object.fromEntries(
    Object.entries(problemWords).filter(([field]) => wrong.includes(field)),
  );
  return { problems: 'problem' in listed ? { ...problems, folders: listed.problem } : problems };
}
