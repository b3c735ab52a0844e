import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { expect, it } from 'vitest';
import { root } from './comments.ts';

const pagesIn = (folder: string, recursive: boolean): string[] =>
  readdirSync(join(root, folder), { recursive, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => join(root, folder, name));

const pages = [...pagesIn('.', false), ...pagesIn('docs', true), ...pagesIn('resources', true)];

const proseOf = (page: string): string => readFileSync(page, 'utf8').replace(/^```[^]*?^```/gm, '');

/** As GitHub makes them of headings. */
const anchorsOf = (page: string): string[] =>
  [...proseOf(page).matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  );

const links = pages.flatMap((page) =>
  [...proseOf(page).matchAll(/\]\((?!https?:|mailto:)([^)#\s]*)(?:#([^)\s]*))?\)/g)].map(
    ([text, path = '', anchor]) => ({
      where: `${relative(root, page)}: ${text.slice(1)}`,
      target: path === '' ? page : join(dirname(page), path),
      anchor,
    }),
  ),
);

it('every link and picture in the documentation leads to a file, and to a heading that it has', () => {
  const broken = links.filter(
    ({ target, anchor }) =>
      !existsSync(target) || (anchor !== undefined && !anchorsOf(target).includes(anchor)),
  );
  expect(links.length).toBeGreaterThan(pages.length);
  expect(broken.map(({ where }) => where)).toEqual([]);
});

it('every page and picture in docs is linked to', () => {
  const targets = new Set(links.map(({ target }) => target));
  const unused = readdirSync(join(root, 'docs'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .filter((file) => !targets.has(file));
  expect(unused.map((file) => relative(root, file))).toEqual([]);
});

it('every source file and folder that the documentation names exists', () => {
  const named = /`((?:src|electron|scripts|test|resources)\/[\w./-]+)`/g;
  const missing = pages.flatMap((page) =>
    [...proseOf(page).matchAll(named)]
      // NAME stands for any.
      .filter(([, path = '']) => !path.includes('NAME') && !existsSync(join(root, path)))
      .map(([text]) => `${relative(root, page)}: ${text}`),
  );
  expect(missing).toEqual([]);
});
