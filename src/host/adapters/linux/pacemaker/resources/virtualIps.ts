import {
  type VirtualIpSpec,
  virtualIpIdPrefix,
  virtualIpNameSchema,
} from '../../../../../contract/cluster/virtualIp.ts';
import { MinimeError } from '../../../../../contract/errors.ts';
import { attribute, child, children, element, writeXml, type XmlElement } from '../../../../../util/xml.ts';
import type { Runner } from '../../../../ports/runner.ts';
import { parametersOf, primitiveXml, Resources } from './resources.ts';

/** Virtual IPs are Pacemaker resources, each with at most one location constraint for its preferred host. */

export const virtualIpAgent = 'ocf:heartbeat:IPaddr2';

/** Higher than the stickiness, so that the address returns to its preferred host when that is back. */
const preferredScore = '1000';
/** Keeps an address without a preferred host where it is when a host comes back. */
const stickiness = '100';

const idOf = (name: string): string => `${virtualIpIdPrefix}${virtualIpNameSchema.parse(name)}`;
const constraintIdOf = (name: string): string => `${idOf(name)}-preferred`;

/** Undefined if Minime did not create the resource. */
export function nameOfVirtualIp(id: string): string | undefined {
  if (!id.startsWith(virtualIpIdPrefix)) return undefined;
  return virtualIpNameSchema.safeParse(id.slice(virtualIpIdPrefix.length)).data;
}

export class VirtualIps {
  readonly #resources: Resources;

  constructor(runner: Runner) {
    this.#resources = new Resources(runner);
  }

  async add(spec: VirtualIpSpec): Promise<void> {
    // We set the preferred host first, otherwise the address could start elsewhere and move at once.
    const { preferredHost } = spec;
    if (!(await this.#resources.create(virtualIpXml(spec, 'Stopped')))) {
      throw new MinimeError({
        kind: 'conflict',
        message: `There is already a virtual IP named ${spec.name}.`,
        remedy: 'Choose another name.',
      });
    }
    try {
      if (preferredHost !== undefined) await this.#prefer(spec.name, preferredHost);
      await this.#resources.modify('resources', virtualIpXml(spec, 'Started'));
    } catch (error) {
      await this.remove(spec.name).catch(() => undefined);
      throw error;
    }
  }

  async move(name: string, host: string): Promise<void> {
    await this.#mustBeThere(name);
    await this.#prefer(name, host);
  }

  async remove(name: string): Promise<void> {
    await this.#mustBeThere(name);
    await this.#resources.delete('rsc_location', constraintIdOf(name));
    await this.#resources.delete('primitive', idOf(name));
  }

  async #mustBeThere(name: string): Promise<void> {
    if (await this.#resources.has(idOf(name))) return;
    throw new MinimeError({ kind: 'not-found', message: `There is no virtual IP named ${name}.` });
  }

  async #prefer(name: string, host: string): Promise<void> {
    await this.#resources.modify('constraints', constraintXml(name, host));
  }
}

export const virtualIpXml = (
  { name, address, prefixLength, networkCard }: VirtualIpSpec,
  role: 'Started' | 'Stopped',
): string =>
  primitiveXml(idOf(name), {
    type: 'IPaddr2',
    parameters: {
      ip: address,
      cidr_netmask: String(prefixLength),
      ...(networkCard === undefined ? {} : { nic: networkCard }),
    },
    meta: {
      'failure-timeout': '120s',
      'migration-threshold': '3',
      'resource-stickiness': stickiness,
      'target-role': role,
    },
    operations: {
      monitor: { interval: '10s', timeout: '20s' },
      start: { interval: '0s', timeout: '20s' },
      stop: { interval: '0s', timeout: '20s' },
    },
  });

export const constraintXml = (name: string, host: string): string =>
  writeXml(
    element('rsc_location', { id: constraintIdOf(name), rsc: idOf(name), node: host, score: preferredScore }),
  );

/**
 * Virtual IPs in Pacemaker's `<configuration>`, sorted by name. Resources that Minime did not create are left
 * out.
 */
export function virtualIpsIn(configuration: XmlElement): VirtualIpSpec[] {
  const constraints = children(child(configuration, 'constraints'), 'rsc_location');
  const found = children(child(configuration, 'resources'), 'primitive').flatMap(
    (primitive): VirtualIpSpec[] => {
      const name = nameOfVirtualIp(attribute(primitive, 'id'));
      if (name === undefined || attribute(primitive, 'type') !== 'IPaddr2') return [];
      const values = parametersOf(primitive);
      const address = values.get('ip');
      if (address === undefined) return [];
      const networkCard = values.get('nic');
      const preferred = constraints.find((each) => attribute(each, 'id') === constraintIdOf(name));
      return [
        {
          name,
          address,
          prefixLength: Number(values.get('cidr_netmask') ?? 32),
          networkCard,
          ...(preferred === undefined ? {} : { preferredHost: attribute(preferred, 'node') }),
        },
      ];
    },
  );
  return found.sort((a, b) => (a.name < b.name ? -1 : 1));
}
