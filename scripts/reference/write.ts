import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { referenceFolder, referencePages } from './pages.ts';

const pages = await referencePages();
await rm(referenceFolder, { recursive: true, force: true });
await mkdir(referenceFolder);
for (const [name, text] of Object.entries(pages)) await writeFile(join(referenceFolder, name), text);
console.log(`Wrote ${Object.keys(pages).length} pages to docs/reference.`);
