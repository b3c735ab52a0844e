import { readdirSync, readFileSync, statSync } from 'node:fs';
import { isProduct, refusedPatterns } from './patterns.ts';
import { hidingPipes } from './pipes.ts';
import { againstTables, cycles, importsOf } from './structure.ts';

/** Refuses import cycles in the product, imports against the tables of docs/architecture.md, and the code in patterns.ts and pipes.ts. */

const sources = ['src', 'electron', 'scripts', 'test', 'bin']
  .flatMap((top) =>
    readdirSync(top, { recursive: true, encoding: 'utf8' }).map(
      (path) => `${top}/${path.replaceAll('\\', '/')}`,
    ),
  )
  .filter((path) => /\.(tsx?|[cm]js)$/.test(path))
  .map((path) => ({ path, text: readFileSync(path, 'utf8') }));
const imports = sources
  .filter(({ path }) => isProduct(path))
  .flatMap(({ path, text }) => importsOf(path, text));
const hostFiles = readdirSync('resources/host', { recursive: true, encoding: 'utf8' })
  .map((path) => `resources/host/${path.replaceAll('\\', '/')}`)
  .filter((path) => statSync(path).isFile())
  .map((path) => ({ path, text: readFileSync(path, 'utf8') }));
const page = readFileSync('docs/architecture.md', 'utf8');
const problems = [
  ...imports.filter(([, to]) => to.includes('/testing/')).map(([from]) => `${from} imports test code.`),
  ...sources.flatMap(({ path, text }) => refusedPatterns(path, text)),
  ...[...sources.filter(({ path }) => isProduct(path)), ...hostFiles].flatMap(({ path, text }) =>
    hidingPipes(path, text),
  ),
  ...cycles(imports),
  ...againstTables(imports, page),
];
for (const problem of problems) console.error(problem);
if (problems.length > 0) process.exitCode = 1;
