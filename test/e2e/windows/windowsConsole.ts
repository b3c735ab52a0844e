import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import manifest from '../../../package.json' with { type: 'json' };
import { root } from '../../../scripts/build/targets.ts';
import { addressOf, type WebConsole } from '../console/webConsole.ts';
import { consoleProgram } from './windowsNode.ts';
import { Wine } from './wine.ts';

/** A new Windows with what `npm pack` makes. */
export function windowsWithMinime(): Wine {
  const wine = new Wine();
  execFileSync('npm', ['pack', '--pack-destination', wine.folder], { cwd: root, stdio: 'pipe' });
  execFileSync('tar', ['-xzf', `minime-${manifest.version}.tgz`], { cwd: wine.folder });
  return wine;
}

/** `close` removes that Windows. */
export async function startWindowsConsole(wine = windowsWithMinime()): Promise<WebConsole> {
  const urlFile = join(wine.folder, randomUUID());
  const dataFolder = join(wine.folder, 'data');
  const child = wine.node(
    [consoleProgram, '--no-open', '--url-file', wine.pathOf(urlFile)],
    `${urlFile}.log`,
    {
      MINIME_DATA: wine.pathOf(dataFolder),
    },
  );
  const web = {
    dataFolder,
    output: () => readFileSync(`${urlFile}.log`, 'utf8'),
    close: async () => wine.remove(),
  };
  return { ...web, address: await addressOf(child, urlFile, web) };
}

/** Errors, and warnings about a failed call to the file system. */
export const errorsIn = (log: string): string[] =>
  log.split('\n').filter((line) => /"level":[56]0|\bE(PERM|ACCES|BUSY|INVAL|BADF)\b/.test(line));
