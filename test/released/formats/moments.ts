import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { documentsIn } from '../../../src/host/adapters/linux/pacemaker/documents.ts';
import { child, parseXml, type XmlElement } from '../../../src/util/xml.ts';
import { Release } from '../release.ts';
import { VmwareFixture } from '../vmware/vmwareFixture.ts';
import { documentFiles, filesIn, type Moment, recordings } from './recording.ts';

const hostIn = (folder: string): Record<string, string> => ({
  etc: join(folder, 'etc/minime'),
  state: join(folder, 'var/lib/minime'),
});

function momentOf(release: Release): Moment {
  const cib = child(parseXml(release.text('cib/cib.xml'), 'cib'), 'configuration') as XmlElement;
  const marks = '.minime-c0ffee-hosts';
  const files = filesIn({
    ...hostIn(release.path('host')),
    console: release.path('console'),
    quorum: release.path('quorum-disks'),
    repository: release.path('backup/repository'),
    [`vms/${marks}`]: release.path('workstation/vms', marks),
  });
  return {
    name: release.version,
    at: release.facts.at,
    files: { ...files, ...documentFiles(documentsIn(cib)) },
  };
}

/** The folders `format-1` have tests of their own. This takes from them what no other fixture has. */
function formatOne(): Moment {
  const vault = Object.entries(filesIn({ vault: join(import.meta.dirname, '../vault/format-1/vault') }));
  const log = readFileSync(join(import.meta.dirname, '../replicas/format-1/pass.log'), 'base64');
  const locks = Object.fromEntries(vault.filter(([path]) => /README|vault\.json/.test(path)));
  return { name: 'format 1', at: 0, files: { ...locks, 'vms/.minime-replicas/pass.log': log } };
}

/** Returns the stored files of all releases: those in their folders, and those in their recordings. */
export const allMoments = (): Moment[] => [
  ...Release.all().map(momentOf),
  ...VmwareFixture.all().map((fixture) => ({
    name: `${fixture.facts.release}, a single host`,
    at: fixture.facts.at,
    files: filesIn(hostIn(fixture.path('single/host'))),
  })),
  formatOne(),
  ...recordings().flatMap(({ name, moments }) =>
    moments.map((each) => ({ ...each, name: `${name}, ${each.name}` })),
  ),
];
