import { isAbsolute, join } from 'node:path';
import SSHConfig, { LineType } from 'ssh-config';
import { MinimeError } from '../../../../src/contract/errors.ts';
import { limits } from '../../../../src/contract/limits.ts';
import { matchingFiles } from './glob.ts';
import { type ConfigSize, readConfigFile } from './read.ts';

/** The same limit as in ssh (READCONF_MAX_DEPTH). */
const MAX_DEPTH = limits.sshIncludeDepth.value;

export interface IncludeContext {
  home: string;
  /** Base of relative paths: ~/.ssh, or /etc/ssh for the system's configuration. */
  folder: string;
  own: boolean;
  size: ConfigSize;
  /**
   * The host for which the configuration is read. An Include inside Host or Match only counts if that block
   * matches.
   */
  asked: { Host: string; User?: string };
}

type ConfigLine = SSHConfig[number];
type Section = Extract<ConfigLine, { config: SSHConfig }>;

const COMPUTE = { ignoreCase: true, matchExec: false };

/** Returns `config` for one host, with every Include replaced by the content of its files. */
export async function expandIncludes(
  config: SSHConfig,
  context: IncludeContext,
  depth = 0,
): Promise<SSHConfig> {
  const expanded = new SSHConfig();
  for (const line of config) {
    if (isInclude(line)) {
      expanded.push(...(await included(line, context, depth)));
    } else if (isSection(line)) {
      expanded.push(...(await expandSection(line, expanded, context, depth)));
    } else {
      expanded.push(line);
    }
  }
  return expanded;
}

/** Splits the section at its Includes to preserve the order, since the first value of a keyword counts. */
async function expandSection(
  section: Section,
  before: SSHConfig,
  context: IncludeContext,
  depth: number,
): Promise<ConfigLine[]> {
  if (!section.config.some(isInclude)) return [section];
  const lines: ConfigLine[] = [];
  let part = new SSHConfig();
  for (const line of section.config) {
    if (!isInclude(line)) {
      part.push(line);
      continue;
    }
    lines.push({ ...section, config: part });
    part = new SSHConfig();
    if (applies(section, [...before, ...lines], context))
      lines.push(...(await included(line, context, depth)));
  }
  lines.push({ ...section, config: part });
  return lines;
}

function applies(section: Section, before: ConfigLine[], context: IncludeContext): boolean {
  const probe = SSHConfig.parse('MinimeProbe yes');
  const config = new SSHConfig();
  config.push(...before, { ...section, config: probe });
  return compute(config, context.asked)['minimeprobe'] !== undefined;
}

async function included(line: ConfigLine, context: IncludeContext, depth: number): Promise<ConfigLine[]> {
  if (depth >= MAX_DEPTH) {
    const message = `The SSH configuration in ${context.folder} includes itself, or more than ${MAX_DEPTH} files deep.`;
    throw new MinimeError({
      kind: 'invalid-input',
      message,
      remedy: 'Remove the Include that leads in a circle.',
    });
  }
  const lines: ConfigLine[] = [];
  for (const pattern of valuesOf(line)) {
    const path = pattern.startsWith('~/') ? join(context.home, pattern.slice(2)) : pattern;
    for (const file of await matchingFiles(isAbsolute(path) ? path : join(context.folder, path))) {
      const config = await readConfigFile(file, context);
      if (config !== null) lines.push(...(await expandIncludes(config, context, depth + 1)));
    }
  }
  return lines;
}

/**
 * The values for a host, by keyword in lower case. `Match exec` never matches, so that reading the
 * configuration runs no program.
 */
export function compute(
  config: SSHConfig,
  asked: { Host: string; User?: string },
): Record<string, string | string[]> {
  return config.compute(asked, COMPUTE);
}

function isSection(line: ConfigLine): line is Section {
  return line.type === LineType.DIRECTIVE && 'config' in line;
}

function isInclude(line: ConfigLine): boolean {
  return line.type === LineType.DIRECTIVE && /^include$/i.test(line.param);
}

function valuesOf(line: ConfigLine): string[] {
  if (line.type !== LineType.DIRECTIVE || !('value' in line)) return [];
  return typeof line.value === 'string' ? [line.value] : line.value.map(({ val }) => val);
}
