import { readdirSync, readFileSync } from 'node:fs';
import { againstTables, cycles, importsOf, layersIn } from './structure.ts';

/** Refuses import cycles in the product, and imports against the tables of docs/architecture.md. */

const imports = ['src', 'electron']
  .flatMap((top) =>
    readdirSync(top, { recursive: true, encoding: 'utf8' }).map(
      (path) => `${top}/${path.replaceAll('\\', '/')}`,
    ),
  )
  .filter((path) => /\.tsx?$/.test(path) && !/\.test\.|\/testing\//.test(path))
  .flatMap((path) => importsOf(path, readFileSync(path, 'utf8')));
const page = readFileSync('docs/architecture.md', 'utf8');
const problems = [
  ...imports.filter(([, to]) => to.includes('/testing/')).map(([from]) => `${from} imports test code.`),
  ...cycles(imports, layersIn(page).flat()),
  ...againstTables(imports, page),
];
for (const problem of problems) console.error(problem);
if (problems.length > 0) process.exitCode = 1;
