import { transform } from 'esbuild';
import type { Mutation } from '../mutation.ts';

export const escapeRegExp = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');

/** Returns the source with the change. Rejects unless the change has exactly one place and leaves valid syntax. */
export async function applyChange(source: string, { file, from, to }: Mutation): Promise<string> {
  const parts = source.split(new RegExp(escapeRegExp(from).replace(/\s+/g, '\\s+')));
  if (parts.length !== 2)
    throw new Error(
      `${file} contains "${from}" ${parts.length - 1} times instead of once. Update the entry in test/mutations/list.`,
    );
  const changed = parts.join(to);
  await transform(changed, { loader: file.endsWith('.tsx') ? 'tsx' : 'ts', sourcefile: file });
  return changed;
}
