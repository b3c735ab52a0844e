import type { Finding } from '../../contract/finding.ts';

/** True if the text contains this name as a whole: "web-1" does not name "web", nor "n10" "n1". */
export function isNamed(text: string, name: string): boolean {
  if (name === '') return false;
  for (let at = text.indexOf(name); at !== -1; at = text.indexOf(name, at + 1)) {
    const around = `${text[at - 1] ?? ''}${text[at + name.length] ?? ''}`;
    if (!/[\w-]/.test(around)) return true;
  }
  return false;
}

/** Many titles say "this host", which a reader of the whole list cannot place. */
export const titleWithHost = ({ title, host, copy }: Pick<Finding, 'title' | 'host' | 'copy'>): string =>
  host === undefined || isNamed(title, copy?.host ?? host) ? title : `${host}: ${title}`;
