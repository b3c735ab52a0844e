import type { BackupDiskSpec } from '../../../../contract/backups/backupDisk.ts';
import type { VirtualIpSpec } from '../../../../contract/cluster/virtualIp.ts';
import { attribute, child, children, parseXml, type XmlElement } from '../../../../util/xml.ts';
import { documentsIn } from './documents.ts';
import { backupDisksIn } from './resources/backupDisks.ts';
import { fenceDevicesIn } from './resources/fenceDevices.ts';
import { virtualIpsIn } from './resources/virtualIps.ts';

/** The parts of the cluster configuration that Minime uses. */
export interface Configuration {
  /** Cluster properties by name, without Minime's documents. */
  properties: ReadonlyMap<string, string>;
  virtualIps: readonly VirtualIpSpec[];
  backupDisks: readonly BackupDiskSpec[];
  /** Ids of the fence resources. */
  fenceDevices: readonly string[];
  /** Minime's documents by name. */
  documents: ReadonlyMap<string, string>;
  /** What each host published about itself, by node name. */
  published: ReadonlyMap<string, string>;
}

/** The node attribute that holds what a host published. */
export const factsAttribute = 'minime-facts';

/** Parses only the configuration in the CIB. The rest is most of the CIB on a busy cluster. */
export function parseConfiguration(cib: string): Configuration {
  const end = '</configuration>';
  const xml = cib.slice(cib.indexOf('<configuration'), cib.lastIndexOf(end) + end.length);
  const configuration = parseXml(xml, 'configuration');
  return {
    properties: propertiesIn(configuration),
    virtualIps: virtualIpsIn(configuration),
    backupDisks: backupDisksIn(configuration),
    fenceDevices: fenceDevicesIn(configuration),
    documents: documentsIn(configuration),
    published: publishedIn(configuration),
  };
}

function publishedIn(configuration: XmlElement): Map<string, string> {
  const found = new Map<string, string>();
  for (const node of children(child(configuration, 'nodes'), 'node')) {
    const pairs = children(node, 'instance_attributes').flatMap((set) => children(set, 'nvpair'));
    const facts = pairs.find((pair) => attribute(pair, 'name') === factsAttribute);
    if (facts !== undefined) found.set(attribute(node, 'uname'), attribute(facts, 'value'));
  }
  return found;
}

function propertiesIn(configuration: XmlElement): Map<string, string> {
  const sets = children(child(configuration, 'crm_config'), 'cluster_property_set');
  return new Map(
    sets
      .filter((set) => !attribute(set, 'id').startsWith('minime-'))
      .flatMap((set) => children(set, 'nvpair'))
      .map((pair) => [attribute(pair, 'name'), attribute(pair, 'value')]),
  );
}

/**
 * Seconds of "90", "90s", "1500ms", "2min", "1h". Undefined if the text is not a duration. Like Pacemaker,
 * treats a plain number as seconds.
 */
export function secondsOf(text: string | undefined): number | undefined {
  const [, number, unit = ''] = /^\s*([+-]?\d+)\s*([a-z]*)\s*$/i.exec(text ?? '') ?? [];
  if (number === undefined) return undefined;
  const factor = units[unit.toLowerCase()];
  return factor === undefined ? undefined : Number(number) * factor;
}

const units: Record<string, number> = {
  '': 1,
  s: 1,
  sec: 1,
  ms: 1e-3,
  msec: 1e-3,
  us: 1e-6,
  usec: 1e-6,
  m: 60,
  min: 60,
  h: 3600,
  hr: 3600,
};
