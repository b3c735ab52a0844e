import { attribute, findAll, parseAll } from '../../../src/util/xml.ts';
import { isSecretParameter } from '../deploy/plan/secretParameters.ts';

/**
 * A support file includes no file that holds secrets. But other programs quote them in logs and error messages, so
 * all its text passes through here. Pure.
 */

const removed = '[removed]';

/** Shorter ones would match all over the text, and the gaps would give them away. The patterns still apply. */
const shortestKnown = 4;

const secretWord = 'pass(?:w(?:or)?d|phrase)|secret|community|api.?key|authorization|\\bpass\\b';
const secretName = new RegExp(`(?:${secretWord}|token)$`, 'i');

/**
 * Each finds a secret, and its group the text before it, which stays. Where a quoted value ends is not certain, so
 * most of them take the rest of the line.
 */
const patterns: readonly RegExp[] = [
  /-----BEGIN [A-Z ]{0,30}PRIVATE KEY-----.*?(?:-----END [A-Z ]{0,30}PRIVATE KEY-----|$)/gs,
  // Any part of a webhook's address may be its secret.
  /\b(https?:\/\/)\S+/gi,
  /(:\/\/[^\s:/@]{0,100}:)\S{1,300}(?=@)/g,
  // Pacemaker: <nvpair name="passwd" value="…"/>, and nvpair[@id='fence-passwd']: @value=…
  new RegExp(`((?:${secretWord}|[-_"']token).{0,200}?\\bvalue=).+`, 'gi'),
  new RegExp(`((?:${secretWord})[\\\\"']{0,4} ?[=:] ?).+`, 'gi'),
  // Corosync's token is a time.
  /(token[\\"']{0,4} ?[=:])(?! ?\d{1,6}\b).+/gi,
  new RegExp(`(--[\\w-]{0,20}(?:${secretWord}|token) ).+`, 'gi'),
  /\b(AUTH (?:PLAIN|LOGIN) |Bearer ).+/g,
  // The cluster key. Hashes look the same.
  /[0-9a-f]{64,}/gi,
];

/** All patterns see the original: what one removes may be the word that another looks for, or half its secret. */
function without(text: string, all: readonly RegExp[]): string {
  const spans = all
    .flatMap((pattern) => [...text.matchAll(pattern)])
    .map(({ index, 0: whole, 1: kept = '' }) => ({ from: index + kept.length, to: index + whole.length }))
    .sort((a, b) => a.from - b.from);
  let [result, done] = ['', 0];
  for (const { from, to } of spans) {
    if (from >= done) result += `${text.slice(done, from)}${removed}`;
    done = Math.max(done, to);
  }
  return result + text.slice(done);
}

/** The passwords of fence agents in Pacemaker's configuration. */
export const secretsInCib = (cib: string): string[] =>
  parseAll(cib)
    .flatMap((root) =>
      findAll(root, (one) => one.tag === 'nvpair' && isSecretParameter(attribute(one, 'name'))),
    )
    .map((pair) => attribute(pair, 'value'));

export interface Redactor {
  text(text: string): string;
  /** Indented JSON, which stays valid. */
  json(value: unknown): string;
}

/** `known`: secrets to remove wherever they stand, even if nothing around them shows what they are. */
export function createRedactor(known: readonly string[]): Redactor {
  const forms = [...new Set(known)]
    .filter(({ length }) => length >= shortestKnown)
    .flatMap((secret) => [secret, JSON.stringify(secret).slice(1, -1)])
    .map((form) => new RegExp(form.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'), 'g'));
  const all = [...patterns, ...forms];
  const text = (original: string): string => without(original, all);
  const field = (name: string, value: unknown): unknown => {
    if (typeof value !== 'string') return value;
    return secretName.test(name) ? removed : text(value);
  };
  return { text, json: (value) => JSON.stringify(value, field, 1) };
}
