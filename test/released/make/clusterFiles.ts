import { cpSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import { savedBareHostsSchema } from '../../../src/embedded/linux/bareHosts.ts';
import { worldStateSchema } from '../../../src/embedded/site/worldState.ts';
import { documentXml } from '../../../src/host/adapters/linux/pacemaker/documents.ts';
import { put } from './output.ts';

/** Copies what a console and its embedded cluster have stored. Returns the names of the quorum disks. */
export function copyClusterFiles(dataFolder: string, host: string, to: string): string[] {
  for (const name of ['hosts.json', 'settings.json', 'operations.json'])
    put(to, `console/${name}`, readFileSync(join(dataFolder, name)));

  const cluster = clusterIn(dataFolder);
  copyHostConfig(cluster, host, to);
  const copy = (from: string, into: string): void =>
    cpSync(join(cluster, from), join(to, into), { recursive: true });
  copy(`hosts/${host}/state`, `host${hostPaths.state}`);
  copy(`hosts/${host}/history`, `host${hostPaths.history}`);
  copy('quorum-disks', 'quorum-disks');

  writeCib(cluster, to);
  return readdirSync(join(to, 'quorum-disks')).sort();
}

/** The folder of its embedded cluster. */
export function clusterIn(dataFolder: string): string {
  const clusters = join(dataFolder, 'embedded/clusters');
  return join(clusters, readdirSync(clusters)[0] ?? '');
}

const json = (cluster: string, name: string): unknown =>
  JSON.parse(readFileSync(join(cluster, name), 'utf8'));

export function copyHostConfig(cluster: string, host: string, to: string): void {
  const { systems } = savedBareHostsSchema.parse(json(cluster, 'systems.json'));
  for (const { kind, path, content } of systems[host]?.files ?? []) {
    if (kind === 'file' && dirname(path) === hostPaths.config)
      put(to, `host${path}`, Buffer.from(content, 'base64'));
  }
}

/** Embedded hosts have no Pacemaker, so this CIB holds only Minime's documents. */
export function writeCib(cluster: string, to: string): void {
  const sets = worldStateSchema
    .parse(json(cluster, 'world.json'))
    .documents.map(([name, text]) => documentXml(name, text));
  const configuration = `<crm_config>\n${sets.join('\n')}\n</crm_config><nodes/><resources/><constraints/>`;
  put(to, 'cib/cib.xml', `<cib><configuration>${configuration}</configuration><status/></cib>\n`);
}
