export interface Span {
  start: number;
  end: number;
}

/** A tree of names, in which each branch is a token. */
interface Tree {
  isName?: true;
  next: Map<string, Tree>;
}

/** A token is a whole word or one other character, so `kvm1` is not found in `kvm10`. */
const token = /[\p{L}\p{N}][\p{L}\p{N}\p{M}]*|./gsu;
const accent = /[\p{M}\p{Grapheme_Extend}]/gu;

/**
 * Gives all cases and Unicode forms of a token one spelling. The way through upper case makes "ss" of "ß". Accents are
 * also dropped first, because normalizing sorts a run of them in quadratic time.
 */
const folded = (text: string): string =>
  text.replace(accent, '').normalize('NFKD').toLowerCase().toUpperCase().replace(accent, '');

function treeOf(names: readonly string[]): Tree {
  const root: Tree = { next: new Map() };
  for (const name of names) {
    let tree = root;
    for (const key of name.match(token)?.map(folded) ?? []) {
      const branch = tree.next.get(key) ?? { next: new Map() };
      tree.next.set(key, branch);
      tree = branch;
    }
    tree.isName = true;
  }
  return root;
}

/** Finds every place of every name. For each token of the text, it takes at most as many steps as a name has tokens. */
export function findNames(text: string, names: readonly string[]): Span[] {
  const root = treeOf(names);
  const found: Span[] = [];
  let begun: { start: number; tree: Tree }[] = [];
  for (const { 0: word, index } of text.matchAll(token)) {
    const key = folded(word);
    const candidates = [...begun, { start: index, tree: root }];
    begun = [];
    for (const { start, tree } of candidates) {
      const branch = tree.next.get(key);
      if (branch !== undefined) begun.push({ start, tree: branch });
      if (branch?.isName === true) found.push({ start, end: index + word.length });
    }
  }
  return found;
}
