import type { Plugin } from 'vitest/config';

/** The code that simulated clusters run. */
const simulated =
  /\/src\/(contract|embedded|files|health|host|planner|util|vault|vmware)\/.*(?<!\.test)\.ts$/;

/** This plugin sees the code without its types, where each import takes one line. */
const namedImport = /^import \{([\w$, ]+)\} from ("[^"]+");$/gm;

/**
 * Vitest turns each use of an imported name into a call of a getter, and for Node's modules also of a proxy. This plugin
 * makes a module read each name only once, when it is loaded. That means the same, because our modules have no cycles
 * and export no variables. But `vi.spyOn` on the exports of a module does not reach such an importer.
 */
export const boundImports: Plugin = {
  name: 'bound-imports',
  enforce: 'post',
  transform(source, path) {
    if (!simulated.test(path)) return undefined;
    const code = source.replace(
      namedImport,
      (_line, names: string, from: string, offset: number) =>
        `import * as __module${offset} from ${from}; const {${names.replaceAll(' as ', ': ')}} = __module${offset};`,
    );
    // All other lines stay where they are, so the source map remains valid.
    return { code, map: null };
  },
};
