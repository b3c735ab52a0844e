import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Plugin } from 'esbuild';
import { root } from './targets.ts';

const declaration = /^((?:export )?const (\w+Schema)) = (?=(?:z|\w+Schema)\s*\.)/gm;
const helper = `import { onFirstUse as schemaOnFirstUse } from ${JSON.stringify(join(root, 'src/host/util/onFirstUse.ts'))};`;

/**
 * Makes each `const nameSchema = z.…` at the top of a module when it is first used. A command imports hundreds of schemas,
 * and uses few. Such a schema parses and composes as usual, but zod's registries and `toJSONSchema` do not know it.
 */
export const lazySchemas: Plugin = {
  name: 'lazy-schemas',
  setup: (plugin) =>
    plugin.onLoad({ filter: /\.ts$/ }, async ({ path }) => {
      const source = await readFile(path, 'utf8');
      // With a second name, the end of the expression need not be found.
      const lazy = source.replace(
        declaration,
        '$1 = /* @__PURE__ */ schemaOnFirstUse(() => $2Maker()), $2Maker = () => ',
      );
      return lazy === source ? undefined : { contents: helper + lazy, loader: 'ts' };
    }),
};
