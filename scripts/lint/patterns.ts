/** Code that no import rule can refuse. The formatter gives it one shape, so patterns are enough. */

interface Rule {
  files: RegExp;
  except?: RegExp;
  refused: RegExp;
  why: string;
}

const adapters = 'adapters|linux|ports';
/** The VM of the probe is Minime's own, and has no other copy. */
const mayStart = new RegExp(`^src/host/(${adapters}|copies/gate\\.ts|vmware/hosts/probe)`);
const plainFolders = /^src\/host\/(adapters|copies|kvm|recovery|vmware)\//;

const rules: readonly Rule[] = [
  {
    files: /^src\/host\//,
    except: mayStart,
    // By the method, since a port may have any name. Loops and monitors are started without arguments.
    refused: /(?<!Guestfish)\.(start|resume|register)\((?!\))|\.setAutostart\((?![^,]+,\s*false\b)/g,
    why: 'only src/host/copies/gate.ts may start, resume or register a VM, or give it autostart',
  },
  { files: plainFolders, refused: /\.\.\.\{/g, why: 'write the properties out in place of ...{ a, b }' },
  {
    files: plainFolders,
    refused: /^\s*(const |let )?\[[^=;]*,[^=;]*\] = \[[^;]*\];/gm,
    why: 'write one assignment for each value in place of [a, b] = [x, y]',
  },
];

export const refusedPatterns = (path: string, source: string): string[] =>
  rules
    .filter(({ files, except }) => files.test(path) && except?.test(path) !== true)
    .flatMap(({ refused, why }) =>
      [...source.matchAll(refused)].map(
        (match) => `${path}:${source.slice(0, match.index + match[0].length).split('\n').length}: ${why}.`,
      ),
    );
