/**
 * A tool that prints one file to a line must skip the paths that match this pattern: the rest of such a name would be
 * read as an entry of its own. Minime accepts no path with a line break, and libvirt no such name of a VM.
 */
export const withLineBreak = '*\n*';

/** These arguments make find(1) skip such paths, and also those that are not valid text in its locale. */
export const withoutLineBreak: readonly string[] = ['-regex', '[^\n]*'];
