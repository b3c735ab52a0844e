import { spawn } from 'node:child_process';
import { BlockList, isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { MinimeError } from '../../../../src/contract/errors.ts';
import { type ConfigLine, invalidLine, placeOf } from './lines.ts';
import { expandTokens, type Tokens } from './tokens.ts';

/** Milliseconds for the command of `Match exec`. ssh waits for ever, but there the admin sees why. */
const EXEC_TIMEOUT = 20_000;

/** True if a pattern with * and ? matches, and none that begins with `!` does. */
export function matchesPatterns(patterns: readonly string[], text: string): boolean {
  const matches = (pattern: string): boolean => {
    if (!/[*?]/.test(pattern)) return pattern === text;
    const escaped = pattern.replace(/[.+^${}()|[\]\\]/g, '\\$&');
    return new RegExp(`^${escaped.replace(/\*+/g, '.*').replaceAll('?', '.')}$`).test(text);
  };
  const matching = patterns.filter((pattern) => matches(pattern.replace(/^!/, '')));
  return matching.length > 0 && !matching.some((pattern) => pattern.startsWith('!'));
}

export interface Criterion {
  name: string;
  isNegated: boolean;
  value: string;
}

/** What the lines before a Match have decided. */
export interface MatchFacts extends Tokens {
  tag: string;
  isFinalPass: boolean;
}

export function criteriaOf(line: ConfigLine): Criterion[] {
  const criteria: Criterion[] = [];
  const words = line.words.filter((word) => word !== '=');
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const [, not, written = '', attached] = /^(!?)([^=]*)(?:=(.+)?)?$/.exec(word) ?? [];
    const name = written.toLowerCase();
    const value = ['all', 'canonical', 'final'].includes(name) ? '' : (attached ?? words.shift());
    if (value === undefined) throw invalidLine(line, `"${written}" has no value`);
    criteria.push({ name, isNegated: not === '!', value });
  }
  if (criteria.length === 0) throw invalidLine(line, 'it has no condition');
  return criteria;
}

/**
 * True if all criteria hold. As in ssh, a command runs only if those before it do. Rejects if the result
 * depends on a criterion that cannot be evaluated.
 */
export async function isMatch(line: ConfigLine, facts: MatchFacts): Promise<boolean> {
  let unknown: string | null = null;
  for (const criterion of criteriaOf(line)) {
    const result = await holds(criterion, line, facts);
    if (result === null) unknown = criterion.name;
    else if (result === criterion.isNegated) return false;
  }
  if (unknown === null) return true;
  throw undecided(line, facts, 'unsupported', `Minime cannot evaluate the condition "${unknown}".`);
}

/** Null for a criterion that Minime does not know, and for the `version` of ssh. */
function holds(
  { name, value }: Criterion,
  line: ConfigLine,
  facts: MatchFacts,
): Promise<boolean> | boolean | null {
  const lists = (text: string) => matchesPatterns(value.split(','), text);
  const listsHost = (host: string) => matchesPatterns(value.toLowerCase().split(','), host.toLowerCase());
  switch (name) {
    case 'all':
      return true;
    case 'canonical':
    case 'final':
      return facts.isFinalPass;
    case 'host':
      return listsHost(facts.hostname);
    case 'originalhost':
      return listsHost(facts.original);
    case 'user':
      return lists(facts.user);
    case 'localuser':
      return matchesPatterns(localUserPatterns(value), facts.localUser);
    case 'tagged':
      return facts.tag === '' ? value === '' : lists(facts.tag);
    // Minime starts every program through a command of this form.
    case 'sessiontype':
      return lists('exec');
    case 'command':
      return lists('exec /bin/sh -c');
    case 'localnetwork':
      return isInNetworks(value, line);
    case 'exec':
      // ssh refuses these names too: one would be an option, and the other would join two arguments.
      if (value.includes('%r') && /^-|\\$/.test(facts.user)) {
        const cause =
          'Its command cannot be given a user name that begins with a hyphen or ends with a backslash.';
        throw undecided(line, facts, 'invalid-input', cause);
      }
      return succeeds(expandTokens(value, facts, line), line, facts);
    default:
      return null;
  }
}

/** ssh.exe calls the user of a domain `domain\user`, and Windows ignores the case. */
function localUserPatterns(list: string): string[] {
  if (process.platform !== 'win32') return list.split(',');
  const own = process.env['USERDOMAIN']?.toLowerCase() ?? '';
  return list
    .toLowerCase()
    .split(',')
    .map((pattern) =>
      pattern.replace(/([^!\\]+)\\/, (whole, domain: string) =>
        matchesPatterns([domain], own) ? '' : whole,
      ),
    );
}

/** True if an interface of this machine has an address in one of the networks. */
function isInNetworks(list: string, line: ConfigLine): boolean {
  const networks = new BlockList();
  for (const network of list.split(',')) {
    const [, address = '', prefix] = /^([^/]+)(?:\/(\d+))?$/.exec(network) ?? [];
    const [family, bits] = isIP(address) === 6 ? (['ipv6', 128] as const) : (['ipv4', 32] as const);
    if (isIP(address) === 0 || Number(prefix) > bits)
      throw invalidLine(line, `"${network}" is not a network`);
    networks.addSubnet(address, Number(prefix ?? bits), family);
  }
  return Object.values(networkInterfaces())
    .flatMap((addresses) => addresses ?? [])
    .some(({ address, family }) => networks.check(address, family === 'IPv6' ? 'ipv6' : 'ipv4'));
}

/**
 * Runs the command in the user's shell, as ssh does. Only the user or root can have written it, and the
 * contract lets no address or user name hold characters that would start another command.
 */
function succeeds(command: string, line: ConfigLine, facts: MatchFacts): Promise<boolean> {
  // Any user can create the system's folder there. ssh.exe checks the file's access list, which Node cannot read.
  if (process.platform === 'win32' && !line.own) {
    const cause = 'On Windows, Minime runs only the commands in your own SSH configuration.';
    throw undecided(line, facts, 'unsupported', cause);
  }
  return new Promise((resolve, reject) => {
    const child = spawn(command, {
      shell: process.platform === 'win32' || process.env['SHELL'] || true,
      stdio: 'ignore',
      windowsHide: true,
      timeout: EXEC_TIMEOUT,
      killSignal: 'SIGKILL',
    });
    child.on('error', (error) =>
      reject(undecided(line, facts, 'tool-failed', `Its command did not start: ${error.message}.`)),
    );
    child.on('exit', (code, signal) => {
      if (code !== null) resolve(code === 0);
      else if (child.killed)
        reject(undecided(line, facts, 'timeout', `Its command took longer than ${EXEC_TIMEOUT / 1000} s.`));
      else reject(undecided(line, facts, 'tool-failed', `Its command was ended by ${signal}.`));
    });
  });
}

function undecided(
  line: ConfigLine,
  { original }: MatchFacts,
  kind: MinimeError['kind'],
  cause: string,
): MinimeError {
  return new MinimeError({
    kind,
    host: original,
    message: `Minime cannot tell whether ${placeOf(line)} applies to ${original}.`,
    cause,
    remedy: `Correct the line, or begin its conditions with: !originalhost ${original}`,
  });
}
