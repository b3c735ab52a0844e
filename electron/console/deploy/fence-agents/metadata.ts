import type { FenceAgent } from '../../../../src/contract/deployment/deployment.ts';
import { MinimeError } from '../../../../src/contract/errors.ts';
import { attribute, child, children, parseXml, text } from '../../../../src/util/xml.ts';
import type { RemoteHost } from '../../ssh/remoteHost.ts';
import { isSecretParameter } from '../plan/secretParameters.ts';

/** Bytes. The longest metadata of an agent has about 60 KiB, and parsing blocks the console. */
const MAX_METADATA = 256 * 1024;

type Parameter = FenceAgent['parameters'][number];
const types = ['integer', 'boolean', 'select', 'second'] as const;

/** Parameters that Pacemaker or deployment sets, or that are useless in a cluster. */
const notForForms = new Set(
  `action plug port nodename help version verbose verbose_level debug debug_file quiet separator plug_separator
  stonith_status_sleep disable_timeout`.split(/\s+/),
);

/** Builds the form of an agent from its metadata. Keeps `plug`, which names the outlet of a host. */
export function readFenceAgent(xml: string): FenceAgent {
  const agent = parseXml(xml, 'resource-agent');
  const parameters = children(child(agent, 'parameters'), 'parameter').flatMap((parameter): Parameter[] => {
    const { name = '', required, deprecated } = parameter.attributes;
    if (deprecated === '1' || (name !== 'plug' && notForForms.has(name))) return [];
    const content = child(parameter, 'content');
    const options = children(content, 'option').map((option) => attribute(option, 'value'));
    return [
      {
        name,
        description: text(child(parameter, 'shortdesc')),
        // If `plug` is not set, Pacemaker uses the node name.
        required: required === '1' && name !== 'plug',
        secret: isSecretParameter(name),
        type: types.find((type) => type === attribute(content, 'type')) ?? 'string',
        default: content?.attributes.default,
        options: options.length === 0 ? undefined : options,
      },
    ];
  });
  return { name: attribute(agent, 'name'), description: attribute(agent, 'shortdesc'), parameters };
}

export function requireAgentName(agent: string): void {
  if (/^fence_[A-Za-z0-9_]+$/.test(agent)) return;
  throw new MinimeError({ kind: 'invalid-input', message: `“${agent}” is not the name of a fence agent.` });
}

/** Reads the metadata of an agent that is installed on the host. Throws `not-found` or `tool-failed`. */
export async function fenceAgentForm(
  host: RemoteHost,
  agent: string,
  signal?: AbortSignal,
): Promise<FenceAgent> {
  requireAgentName(agent);
  const answer = await host.exec([agent, '-o', 'metadata'], { maxOutput: MAX_METADATA, signal });
  if (answer.code === 127) {
    throw new MinimeError({
      kind: 'not-found',
      host: host.label,
      message: `The fence agent ${agent} is not installed on ${host.label}.`,
      remedy: 'Install the package that contains it on all hosts.',
    });
  }
  try {
    return readFenceAgent(answer.stdout);
  } catch (error) {
    throw new MinimeError(
      {
        kind: 'tool-failed',
        host: host.label,
        message: `The fence agent ${agent} does not describe itself.`,
        cause: (error as Error).message,
        details: `${answer.stderr}\n${answer.stdout}`.slice(-4000),
      },
      { cause: error },
    );
  }
}
