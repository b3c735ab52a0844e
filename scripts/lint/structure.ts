import { dirname, join } from 'node:path/posix';

/** One file of the product imports another. Paths are relative to the project. */
export type Import = readonly [from: string, to: string];

/** Imports of types count too, and so do dynamic ones. */
export const importsOf = (file: string, source: string): Import[] =>
  [...source.matchAll(/(?:from|import)\s*\(?\s*'(\.[^']+\.tsx?)'/g)].map(([, name = '']) => [
    file,
    join(dirname(file), name),
  ]);

/** The first cycle found from each node, as `a → b → a`. */
function cyclesIn(edges: readonly Import[]): string[] {
  const next = new Map<string, Set<string>>();
  for (const [from, to] of edges) next.set(from, (next.get(from) ?? new Set<string>()).add(to));
  const [done, found] = [new Set<string>(), [] as string[]];
  const visit = (node: string, path: readonly string[]): void => {
    if (path.includes(node)) found.push([...path.slice(path.indexOf(node)), node].join(' → '));
    if (done.has(node)) return;
    done.add(node);
    for (const other of next.get(node) ?? []) visit(other, [...path, node]);
  };
  for (const node of next.keys()) visit(node, []);
  return found;
}

/** The two sibling folders in which the files are. None if one of them lies in their common folder itself. */
function siblings([from, to]: Import): Import[] {
  const [one, other] = [from.split('/'), to.split('/')];
  const depth = one.findIndex((name, index) => name !== other[index]) + 1;
  if (depth === 0 || depth === one.length || depth === other.length) return [];
  return [[one.slice(0, depth).join('/'), other.slice(0, depth).join('/')]];
}

/** The folder directly in `src/host` that holds the file. */
const layerOf = (path: string): string | undefined => /^src\/host\/([^/]+)\//.exec(path)?.[1];

export function cycles(imports: readonly Import[]): string[] {
  const folders = imports.flatMap(siblings);
  return [
    ...cyclesIn(imports).map((cycle) => `Files import each other: ${cycle}`),
    ...cyclesIn(folders).map((cycle) => `Folders import each other: ${cycle}`),
  ];
}

const named = (cell = ''): string[] => [...cell.matchAll(/`([^`]+)`/g)].map(([, name = '']) => name);

/** The cells of each row of the table whose first heading is `heading`. */
function rowsOf(page: string, heading: string): string[][] {
  const table = page.split('\n\n').find((block) => block.startsWith(`| ${heading} |`));
  if (table === undefined)
    throw new Error(`docs/architecture.md has no table that begins with "${heading}".`);
  return table
    .split('\n')
    .slice(2)
    .map((row) => row.split('|').slice(1, -1));
}

/** The rows of the table of layers, from the top. */
const layersIn = (page: string): string[][] => rowsOf(page, 'layer').map(([cell]) => named(cell));

/** Imports that the two tables in `page`, docs/architecture.md, do not allow. */
export function againstTables(imports: readonly Import[], page: string): string[] {
  const parts = rowsOf(page, 'folder').flatMap((cells) =>
    named(cells[0]).map((folder) => ({
      folder,
      name: folder.replace(/.*\//, ''),
      allowed: cells.at(-1)?.match(/[a-z]+/g) ?? ([] as string[]),
    })),
  );
  const layers = layersIn(page);
  const partOf = (path: string) => parts.find(({ folder }) => path.startsWith(`${folder}/`));
  return imports.flatMap(([from, to]) => {
    const [part, other] = [partOf(from), partOf(to)];
    // The entry points in `electron` assemble the shells.
    if (dirname(from) === 'electron') return [];
    if (part === undefined || other === undefined) return `${from} or ${to} is in no folder of the table.`;
    if (part !== other)
      return part.allowed.includes(other.name) ? [] : `${from} may not import ${other.folder}.`;
    const [upper, lower] = [from, to].map(layerOf);
    if (upper === undefined || lower === undefined || upper === lower) return [];
    const [own = -1, its = -1] = [upper, lower].map((layer) =>
      layers.findIndex((row) => row.includes(layer)),
    );
    if (own === -1 || its === -1) return `${upper} or ${lower} is in no layer of the table.`;
    return its < own ? `${from} may not import ${to}: ${lower} is above ${upper}.` : [];
  });
}
