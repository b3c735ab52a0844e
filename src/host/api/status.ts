import { type HostStatus, type SectionName, sectionNames } from '../../contract/host-api/hostState.ts';
import type { Host } from '../host.ts';
import { findingOf } from '../util/findingOf.ts';
import type { SectionReaders } from './sectionReaders.ts';

/** Reads all sections. If one cannot be read, the status has an error in its place and keeps the others. */
export async function readStatus(host: Host, readers: SectionReaders): Promise<HostStatus> {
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
  await Promise.all(sectionNames.filter((name) => name !== 'quorumDisks').map(read));
  await read('quorumDisks');
  status.at = host.clock.now();
  return status;
}
