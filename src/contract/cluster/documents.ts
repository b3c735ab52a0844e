/**
 * Prefix of the IDs of the host program's documents in the CIB, such as the policy. Each document has a
 * property set of its own, which deployment must never name.
 */
export const documentIdPrefix = 'minime-document-';

/** Names of the documents about one host. They are removed together with it. */
export const hostDocuments = {
  maintenance: (host: string): string => `maintenance-${host}`,
  drill: (host: string): string => `drill-${host}`,
  alarm: (host: string): string => `alarm-${host}`,
  /** What the names of the notes about its quorum disk begin with. A number follows: see `isDiskNote`. */
  diskNotes: (host: string): string => `disk-${host}.`,
};

/** True for the notes about the quorum disk of this host. Those of a host `n1.lan` only begin like those of `n1`. */
export function isDiskNote(host: string, name: string): boolean {
  const prefix = hostDocuments.diskNotes(host);
  return name.startsWith(prefix) && /^\d+$/.test(name.slice(prefix.length));
}
