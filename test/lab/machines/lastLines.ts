import { existsSync, readFileSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';

/** The end of a log, without empty lines and colours. Empty if there is no log yet. */
export function lastLines(path: string, count: number): string {
  const text = existsSync(path) ? stripVTControlCharacters(readFileSync(path, 'utf8')) : '';
  const lines = text.split(/[\r\n]+/).filter((line) => line.trim() !== '');
  return lines.slice(-count).join('\n');
}
