import { documentIdPrefix } from '../../../../contract/cluster/documents.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { attribute, child, children, type XmlElement } from '../../../../util/xml.ts';
import type { Runner, RunResult } from '../../../ports/runner.ts';
import { toolFailed } from '../runner/childRunner.ts';

/**
 * Documents are stored in the CIB, each in its own `cluster_property_set`. The CIB refuses to create an
 * element whose id already exists, and all hosts apply changes in the same order, so `create` is atomic
 * across the cluster. (Inside a shared set it would not be: an nvpair can only be added at a given place,
 * without a check whether it exists.) Pacemaker ignores properties that it does not know.
 *
 * We do not compress the texts: Pacemaker sends its whole CIB in messages of at most 128 KiB after bzip2
 * (`PCMK_ipc_buffer`), and five revisions of a text compress far better than five gzips.
 */
const namePattern = /^[A-Za-z0-9._-]+$/;
/**
 * Characters after encoding. A longer text would leave Pacemaker no space in its messages, and can only be a
 * mistake.
 */
const maximumKept = 200_000;
/** A command argument must be smaller than 128 KiB. */
const maximumCompared = 100_000;

/** Exit codes of cibadmin, from Pacemaker's crm/common/results.h. */
const exists = 108;
const noSuchObject = 105;
const disconnected = 102;

const timeoutMs = 20_000;

export class Documents {
  readonly #runner: Runner;

  constructor(runner: Runner) {
    this.#runner = runner;
  }

  /**
   * This host's copy of the CIB: the configuration and state of Pacemaker. Rejects with `unreachable` while
   * the engine is not running.
   */
  async cib(): Promise<string> {
    const argv = ['cibadmin', '--query', '--local'];
    const result = await this.#runner.run(argv, { timeoutMs });
    if (result.code !== 0) throw failure(argv, result);
    return result.stdout;
  }

  /**
   * Resolves when this host's copy of the CIB contains the document. False if there is already one with that
   * name.
   */
  async create(name: string, text: string): Promise<boolean> {
    const argv = ['cibadmin', '--create', '--scope', 'crm_config', '--xml-pipe'];
    const result = await this.#runner.run(argv, { timeoutMs, input: documentXml(name, text) });
    if (result.code === exists) return false;
    if (result.code !== 0) throw failure(argv, result);
    return true;
  }

  async remove(name: string, text?: string): Promise<void> {
    await this.#delete('--delete', '--xpath', documentPath(name, text));
  }

  async removeAll(prefix: string): Promise<void> {
    // Without `--force`, cibadmin refuses to delete more than one element.
    await this.#delete('--delete-all', '--force', '--xpath', documentsPath(prefix));
  }

  async #delete(...args: readonly string[]): Promise<void> {
    const argv = ['cibadmin', ...args];
    const result = await this.#runner.run(argv, { timeoutMs });
    if (result.code !== 0 && result.code !== noSuchObject) throw failure(argv, result);
  }
}

export function documentXml(name: string, text: string): string {
  const id = idOf(name);
  const value = encode(text);
  if (value.length > maximumKept) {
    throw new MinimeError({
      kind: 'invalid-input',
      message: `${name} is too big to be kept by the cluster (${Math.ceil(value.length / 1000)} kB).`,
      cause: `Pacemaker has room for ${maximumKept / 1000} kB.`,
    });
  }
  return `<cluster_property_set id="${id}"><nvpair id="${id}-text" name="${id}" value="${value}"/></cluster_property_set>`;
}

/** Safe to build by hand: names are restricted and texts encoded, so neither can end a quoted string. */
export function documentPath(name: string, text?: string): string {
  const element = `//crm_config/cluster_property_set[@id='${idOf(name)}']`;
  if (text === undefined) return element;
  const value = encode(text);
  if (value.length > maximumCompared) throw new RangeError('too long to be compared');
  return `${element}[nvpair[@value='${value}']]`;
}

/** All documents whose names begin with `prefix`. */
export const documentsPath = (prefix: string): string =>
  `//crm_config/cluster_property_set[starts-with(@id,'${idOf(prefix)}')]`;

/** Documents in Pacemaker's `<configuration>`, by name. */
export function documentsIn(configuration: XmlElement): Map<string, string> {
  const found = new Map<string, string>();
  for (const set of children(child(configuration, 'crm_config'), 'cluster_property_set')) {
    const id = attribute(set, 'id');
    if (!id.startsWith(documentIdPrefix)) continue;
    const pair = children(set, 'nvpair').find((each) => attribute(each, 'name') === id);
    const text = pair === undefined ? undefined : decode(attribute(pair, 'value'));
    if (text !== undefined) found.set(id.slice(documentIdPrefix.length), text);
  }
  return found;
}

function idOf(name: string): string {
  if (!namePattern.test(name)) throw new RangeError(`not a name of a document: ${name}`);
  return `${documentIdPrefix}${name}`;
}

/**
 * Returns plain ASCII without quotes, angle brackets, ampersands and backslashes. All other characters become
 * the %XX of their UTF-8 bytes: Pacemaker 2.1 has its own way to escape attributes, which loses line breaks,
 * and everything after the first non-ASCII character.
 */
export function encode(text: string): string {
  return text.replace(/[^ !#$(-;=?-[\]-~]/gu, (character) =>
    Buffer.from(character).reduce(
      (all, byte) => `${all}%${byte.toString(16).toUpperCase().padStart(2, '0')}`,
      '',
    ),
  );
}

/** Undefined if `encode` did not create the value. */
function decode(value: string): string | undefined {
  try {
    return decodeURIComponent(value);
  } catch {
    return undefined;
  }
}

function failure(argv: readonly string[], result: RunResult): MinimeError {
  if (result.code !== disconnected) return toolFailed(argv, result);
  return new MinimeError({
    kind: 'unreachable',
    message: 'The cluster engine does not answer on this host.',
    cause: result.stderr.trim().split('\n').at(-1) ?? 'Pacemaker is not running.',
    remedy: 'Start it: systemctl start pacemaker.',
  });
}
