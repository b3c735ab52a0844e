import { compareVersions } from '../../../../src/contract/version.ts';
import { type Distribution, firstGroups } from './distribution.ts';

/**
 * What the RHEL family and SUSE leave to rpm itself. It needs no repository, and knows packages however they were
 * installed. Unlike dnf and zypper, it refuses a removal instead of extending it to whatever needs the packages.
 */
export const rpm: Pick<Distribution, 'installed' | 'dependants' | 'purge' | 'repair'> = {
  // All of them: asked for names, rpm answers "not installed" also if it cannot open its database.
  installed: (packages) => ({
    argv: ['rpm', '--query', '--all', '--queryformat', '%{NAME}\\n'],
    parse(stdout) {
      const all = new Set(stdout.split('\n'));
      return stdout.trim() === '' ? undefined : packages.filter((name) => all.has(name));
    },
  }),
  dependants: (packages) => ({
    argv: ['rpm', '--erase', '--test', '--', ...packages],
    parse: () => [],
    // The second: the admin has added the same library for another architecture.
    otherwise({ stderr }) {
      const names = [
        ...firstGroups(stderr, / is needed by \(installed\) (\S+)-[^\s-]+-[^\s-]+$/gm),
        ...firstGroups(stderr, /^error: "(\S+)" specifies multiple packages/gm),
      ];
      return names.length === 0 ? undefined : [...new Set(names)];
    },
  }),
  purge: (packages) => ['rpm', '--erase', '--', ...packages],
  repair: null,
};

/** The highest version of each package. The groups of `pattern` are the name and the version. */
export function newestOf(text: string, pattern: RegExp): Map<string, string> {
  const all = [...text.matchAll(pattern)].map(([, name = '', version = '']) => [name, version] as const);
  return new Map(all.toSorted((a, b) => compareVersions(a[1], b[1])));
}
