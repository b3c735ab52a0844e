import type { ErrorInfo } from '../../contract/errors.ts';
import type { Manager } from './manager.ts';

interface Kind {
  /** Matches the line that tells the cause. */
  line: RegExp;
  kind: ErrorInfo['kind'];
  remedy: (host: string, byHand: string) => string;
}

/** The first that matches counts: a full disk also makes downloads and scripts fail. */
const kinds: readonly Kind[] = [
  {
    line: /No space left on device|enough free space|more space (needed )?on the|needs \S+ on the \S+ filesystem|Disk quota exceeded/i,
    kind: 'storage',
    remedy: (host) =>
      `Make room on ${host}: see "df -h /boot /var /". In /boot, remove kernels that you no longer need.`,
  },
  {
    line: /^E: (Could not get lock|Unable to (acquire the dpkg frontend lock|lock ))|already locked by|System management is locked|can't create transaction lock/,
    kind: 'busy',
    remedy: (host) => `Let the other package manager on ${host} finish. Do not delete its lock.`,
  },
  {
    line: /end of file on stdin at conffile prompt|agree with the terms of the license|license agreement|^Problem: /i,
    kind: 'conflict',
    remedy: (host, byHand) => `It has a question that only an admin can answer. Run "${byHand}" on ${host}.`,
  },
  {
    line: /^E: (Failed to fetch|The repository|Release file)|Failed to download|Error downloading|Curl error|^Repository '.*' is invalid|Failed to (provide|retrieve)|^Problem retrieving files|not found on medium|from local repository .* has incorrect checksum/,
    kind: 'tool-failed',
    remedy: (host) => `Check that ${host} reaches its mirrors, or remove the source that is gone.`,
  },
];

/** Finds the cause in the output of a package manager that has failed. `what` completes "apt-get could not …". Pure. */
export function explain({ tool, byHand }: Manager, host: string, what: string, output: string): ErrorInfo {
  const lines = output
    .replace(/<[^<>\n]*>/g, '')
    .replaceAll('&apos;', "'")
    .split(/[\r\n]+/)
    .map((line) => line.trim())
    .filter((line) => line !== '');
  const told = {
    host,
    message: `${tool} could not ${what} on ${host}.`,
    details: lines.slice(-30).join('\n'),
  };
  for (const { line, kind, remedy } of kinds) {
    const cause = lines.find((each) => line.test(each));
    if (cause !== undefined) return { ...told, kind, cause: sentence(cause), remedy: remedy(host, byHand) };
  }
  const failed = lines.findIndex((line) => line.startsWith('dpkg: error processing '));
  const cause =
    failed === -1
      ? (lines.find((line) => /^(E|error):/i.test(line)) ?? lines.at(-1) ?? 'It has given no reason')
      : lines.slice(Math.max(0, failed - 1), failed + 2).join(' ');
  const remedy = `Run "${byHand}" on ${host} while it is in maintenance, and mend what that reports.`;
  return { ...told, kind: 'tool-failed', cause: sentence(cause), remedy };
}

const sentence = (line: string): string => `${line.slice(0, 500).replace(/^E: |\.$/g, '')}.`;
