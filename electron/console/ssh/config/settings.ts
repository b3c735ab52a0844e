import { type ConfigLine, invalidLine } from './lines.ts';

const FLAGS = { yes: true, true: true, no: false, false: false };
const SECONDS: Record<string, number> = { '': 1, s: 1, m: 60, h: 3600, d: 86_400, w: 604_800 };

/**
 * The lines of ssh_config that apply to one host. Keywords are in lower case. Reading a value that ssh would
 * refuse throws `invalid-input` and names the line.
 */
export class HostSettings {
  readonly #lines = new Map<string, ConfigLine[]>();

  /** The first line of a keyword counts, except that key files add up. */
  add(line: ConfigLine): void {
    const earlier = this.#lines.get(line.keyword);
    if (earlier === undefined) this.#lines.set(line.keyword, [line]);
    else if (line.keyword === 'identityfile') earlier.push(line);
  }

  /** The first line of each keyword, in the order in which they were read. */
  firstLines(): ConfigLine[] {
    return [...this.#lines.values()].flatMap((lines) => lines.slice(0, 1));
  }

  lines(keyword: string): readonly ConfigLine[] {
    return this.#lines.get(keyword) ?? [];
  }

  line(keyword: string): ConfigLine | undefined {
    return this.lines(keyword)[0];
  }

  /** The first of ProxyJump and ProxyCommand counts, even if it is `none`. Absent for a direct connection. */
  proxy(): ConfigLine | undefined {
    const line = this.firstLines().find(({ keyword }) => ['proxyjump', 'proxycommand'].includes(keyword));
    return line?.words.join(' ').toLowerCase() === 'none' ? undefined : line;
  }

  one(keyword: string): string | undefined {
    const line = this.line(keyword);
    return line === undefined ? undefined : onlyWord(line);
  }

  choice<T>(keyword: string, choices: Record<string, T>): T | undefined {
    const line = this.line(keyword);
    if (line === undefined) return undefined;
    const word = onlyWord(line).toLowerCase();
    if (Object.hasOwn(choices, word)) return choices[word];
    throw invalidLine(line, `"${word}" is not one of ${Object.keys(choices).join(', ')}`);
  }

  /** `more` has the words that this keyword takes beside yes and no. */
  flag(keyword: string, more: Record<string, boolean> = {}): boolean | undefined {
    return this.choice(keyword, { ...FLAGS, ...more });
  }

  port(): number | undefined {
    const line = this.line('port');
    if (line === undefined) return undefined;
    const word = onlyWord(line);
    const port = word === 'ssh' ? 22 : Number(/^\+?\d+$/.exec(word)?.[0]);
    if (port >= 1 && port <= 65535) return port;
    throw invalidLine(line, `"${word}" is not a port number`);
  }

  /** A time such as `90` or `1m30s`. 0 if there is none. */
  seconds(keyword: string): number {
    const line = this.line(keyword);
    if (line === undefined) return 0;
    const word = onlyWord(line).toLowerCase();
    if (!/^(none|(\d+[smhdw])*\d*)$/.test(word)) throw invalidLine(line, `"${word}" is not a time`);
    return [...word.matchAll(/(\d+)(\D?)/g)].reduce(
      (sum, [, count, unit = '']) => sum + Number(count) * (SECONDS[unit] ?? 1),
      0,
    );
  }
}

export function onlyWord(line: ConfigLine): string {
  const [word = '', ...more] = line.words;
  if (word === '' || more.length > 0)
    throw invalidLine(line, `${line.written} takes one value; put one with spaces in quotation marks`);
  return word;
}
