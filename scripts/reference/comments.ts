import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ESTree, parseSync, Visitor } from 'vite';

export const root = join(import.meta.dirname, '../..');

/** A constant, a property or an element of an array, and the doc comment before it. */
export interface Commented {
  /** Absent for an element that is no text. */
  name: string | undefined;
  value: ESTree.Span;
  /** `shorthand`: a property that is written without a value. */
  kind: 'constant' | 'member' | 'shorthand';
  comment: string;
}

/** The comment as one line. */
const textOf = (comment: string): string =>
  comment
    .split('\n')
    .map((line) => line.replace(/^\s*\*/, '').trim())
    .filter((line) => line !== '')
    .join(' ');

export function commentedIn(file: string, source: string): Commented[] {
  const { program, comments } = parseSync(file, source);
  const before = new Map<number, string>();
  for (const { type, value, end } of comments) {
    // A comment that an empty line follows is about the file.
    const gap = /^\r?\n? *(export )?/.exec(source.slice(end))?.[0] ?? '';
    if (type === 'Block' && value.startsWith('*')) before.set(end + gap.length, textOf(value));
  }
  const found: Commented[] = [];
  const add = (
    at: ESTree.Span,
    name: string | undefined,
    value: ESTree.Span,
    kind: Commented['kind'],
  ): void => {
    const comment = before.get(at.start);
    if (comment !== undefined) found.push({ name, value, kind, comment });
  };
  const nameOf = (node: ESTree.Node): string | undefined =>
    node.type === 'Identifier' ? node.name : node.type === 'Literal' ? String(node.value) : undefined;
  new Visitor({
    VariableDeclaration: (node) => {
      for (const { id, init } of node.declarations)
        if (init !== null) add(node, nameOf(id), init, 'constant');
    },
    ObjectExpression: ({ properties }) => {
      for (const one of properties) {
        if (one.type === 'Property' && !one.method)
          add(one, nameOf(one.key), one.value, one.shorthand ? 'shorthand' : 'member');
      }
    },
    ArrayExpression: ({ elements }) => {
      for (const one of elements)
        if (one !== null && one.type !== 'SpreadElement') add(one, nameOf(one), one, 'member');
    },
  }).visit(program);
  return found;
}

/** Looks up doc comments of a file by the name that they precede. Throws if there is none. */
export function commentsOf(file: string): (name: string) => string {
  const all = commentedIn(file, readFileSync(join(root, file), 'utf8'));
  return (name) => {
    const found = all.find((one) => one.name === name);
    if (found === undefined) throw new Error(`${name} in ${file} needs a doc comment, for the reference.`);
    return found.comment;
  };
}
