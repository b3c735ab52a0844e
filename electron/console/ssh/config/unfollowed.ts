import { MinimeError } from '../../../../src/contract/errors.ts';
import type { Finding } from '../../../../src/contract/finding.ts';
import type { SshTarget, Unfollowed } from '../target.ts';
import { roleOf } from './keywords.ts';
import { type ConfigLine, placeOf } from './lines.ts';
import { matchesPatterns } from './match.ts';
import type { HostSettings } from './settings.ts';

export function unfollowed(line: ConfigLine, why: string, shown: Unfollowed['shown']): Unfollowed {
  return { place: placeOf(line), why, shown };
}

/** The lines that apply to the host, and whose keyword Minime does not follow. */
export function unfollowedKeywords(settings: HostSettings): Unfollowed[] {
  const ignored = settings.one('ignoreunknown')?.toLowerCase().split(',') ?? [];
  return settings.firstLines().flatMap((line) => {
    const role = roleOf(line.keyword);
    if (role === 'followed' || role === 'irrelevant') return [];
    if (role === 'unknown') {
      const shown = matchesPatterns(ignored, line.keyword) ? 'on-failure' : 'always';
      return [unfollowed(line, 'it does not know this keyword', shown)];
    }
    // Switched off, it asks for what Minime does anyway.
    if (/^(no|false|none)$/i.test(line.words.join(' '))) return [];
    // Distributions set algorithms for every host, and the admin can do little about that.
    if (role === 'algorithms')
      return [unfollowed(line, 'it has its own list of algorithms', line.own ? 'always' : 'on-failure')];
    return role === 'guard'
      ? [unfollowed(line, 'it checks the name and key of a host only against known_hosts', 'always')]
      : [unfollowed(line, 'it does not support this', 'on-failure')];
  });
}

/** Those of the host and of its jump hosts, each once. */
export function unfollowedOnTheWay(target: SshTarget): Unfollowed[] {
  const earlier = target.jump === undefined ? [] : unfollowedOnTheWay(target.jump);
  return [...new Map([...earlier, ...target.unfollowed].map((each) => [each.place, each])).values()];
}

const sentences = (lines: readonly Unfollowed[]): string =>
  lines.map(({ place, why }) => `Minime does not follow ${place}: ${why}.`).join(' ');

/** Adds the lines to the error of a login that has failed, since ssh may have succeeded through them. */
export function withUnfollowed(error: unknown, target: SshTarget): unknown {
  const lines = unfollowedOnTheWay(target);
  if (!(error instanceof MinimeError) || error.kind === 'cancelled' || lines.length === 0) return error;
  // These lines would distract from the usual reason: a host that is off, or that was installed anew.
  const isAside = ['unreachable', 'timeout', 'host-key-changed'].includes(error.kind) && lines.every(isQuiet);
  const field = isAside ? 'details' : 'cause';
  const text = [error.info[field], sentences(lines)].filter((each) => each !== undefined).join(' ');
  return new MinimeError({ ...error.info, [field]: text }, { cause: error });
}

/** What the admin should know about a connection that works. */
export function unfollowedFindings(target: SshTarget): Finding[] {
  const lines = unfollowedOnTheWay(target).filter((line) => !isQuiet(line));
  if (lines.length === 0) return [];
  return [
    {
      id: 'ssh-config-not-followed',
      severity: 'info',
      host: target.label,
      title: `Minime does not follow all of the SSH configuration for ${target.label}.`,
      cause: sentences(lines),
      remedy: 'If this host does not need these lines, move them to the Host blocks that do.',
    },
  ];
}

const isQuiet = ({ shown }: Unfollowed): boolean => shown === 'on-failure';
