import type { Finding } from '../../contract/finding.ts';
import { type HostStatus, type SectionName, sectionNames } from '../../contract/host-api/hostState.ts';
import type { Host } from '../host.ts';
import { findingOf } from '../util/findingOf.ts';
import type { SectionReaders } from './sectionReaders.ts';

/** Reads these sections. If one cannot be read, the status has an error in its place and keeps the others. */
export async function readStatus(
  host: Host,
  readers: SectionReaders,
  names: readonly SectionName[] = sectionNames,
): Promise<HostStatus> {
  const status: HostStatus = { at: 0, sections: {}, errors: [] };
  const read = async (name: SectionName): Promise<void> => {
    try {
      Object.assign(status.sections, { [name]: await readers[name]() });
    } catch (error) {
      host.log.error({ error, section: name }, 'cannot read a section of the status');
      status.errors.push(findingOf(error, { id: `section-${name}`, severity: 'error', subject: name }));
    }
  };
  // The quorum disks are compared with the VMs, so we read the VMs first.
  await Promise.all(names.filter((name) => name !== 'quorumDisks').map(read));
  if (names.includes('quorumDisks')) await read('quorumDisks');
  status.at = host.clock.now();
  return status;
}

/** Of every section that has any, so that a new section cannot be forgotten here. */
export const problemsOf = ({ sections, errors }: HostStatus): Finding[] => [
  ...errors,
  ...Object.values(sections).flatMap((section) =>
    section !== undefined && 'problems' in section ? section.problems : [],
  ),
  ...(sections.quorumDisks?.disks ?? []).flatMap((disk) => disk.problems),
];
