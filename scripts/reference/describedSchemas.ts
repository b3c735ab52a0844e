import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { compileFunction } from 'node:vm';
import { build, type Plugin } from 'esbuild';
import * as zod from 'zod';
import { type Commented, commentedIn, root } from './comments.ts';
import type * as schemas from './schemas.ts';

/** Wraps each value that has a doc comment in a call of `described`. */
function withDescriptions(file: string, source: string): string {
  const insertions = commentedIn(file, source).flatMap(({ name, value, kind, comment }) => [
    {
      at: value.start,
      text: `${kind === 'shorthand' ? `${name}: ` : ''}described('${kind}', ${JSON.stringify(comment)}, `,
    },
    { at: value.end, text: ')' },
  ]);
  return insertions
    .sort((a, b) => b.at - a.at)
    .reduce((text, one) => text.slice(0, one.at) + one.text + text.slice(one.at), source);
}

const describing: Plugin = {
  name: 'describing',
  setup: (plugin) =>
    plugin.onLoad({ filter: /\.ts$/ }, async ({ path }) => ({
      contents: withDescriptions(path, await readFile(path, 'utf8')),
      loader: 'ts',
    })),
};

function described(kind: Commented['kind'], text: string, value: unknown): unknown {
  if (!(value instanceof zod.ZodType)) return value;
  // The comment on a kind of text or number, such as a UUID, does not say what a field of that kind means.
  const isPlain = value.def.type === 'string' || value.def.type === 'number';
  return kind === 'constant' && isPlain ? value : value.describe(text);
}

/**
 * The schemas, with their doc comments as zod's descriptions. So a field is described once, where editors show it
 * too, and the texts do not end up in the host program.
 */
export async function describedSchemas(): Promise<typeof schemas> {
  const { outputFiles } = await build({
    entryPoints: [join(root, 'scripts/reference/schemas.ts')],
    ...{ bundle: true, write: false, platform: 'node', format: 'cjs', packages: 'external' },
    plugins: [describing],
  });
  const require = createRequire(import.meta.url);
  const module = { exports: {} };
  const run = compileFunction(outputFiles[0]?.text ?? '', ['require', 'module', 'described']);
  // zod has a second copy for `require`, with other classes.
  run((name: string): unknown => (name === 'zod' ? zod : require(name)), module, described);
  return module.exports as typeof schemas;
}
