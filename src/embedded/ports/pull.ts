import { disksFromPoints } from '../../contract/backups/pointPlace.ts';
import { MinimeError } from '../../contract/errors.ts';
import type { PullOptions } from '../../host/ports/hypervisor.ts';
import { without } from '../../util/xml.ts';
import { sleepOn, type WorldClock } from '../time/worldClock.ts';
import type { Timing } from '../timing.ts';
import type { Boot } from '../world/boot.ts';
import { changeDisks, type Domain, domainOf } from '../world/domains.ts';
import type { EmbeddedHost } from '../world/embeddedHost.ts';
import type { Guests } from '../world/guests.ts';

const steps = 8;

interface Parts {
  clock: WorldClock;
  timing: Timing;
  host: EmbeddedHost;
  boot: Boot;
  guests: Guests;
  tell: (text: string) => void;
  onChange: () => void;
}

/** QEMU's error if the definition names a restore point that is gone. Undefined if it names none, or all are there. */
export function lostPoint(guests: Guests, { spec }: Domain): string | undefined {
  const lost = disksFromPoints(spec.disks).find(
    ({ from }) => !guests.hasFile(`${from.repository}/${from.vm}/${from.point}`),
  );
  return lost && `Requested export not available: ${lost.from.point}`;
}

/**
 * Like `virsh blockpull`: it ends with the process or its migration, and the next one continues from there. The file of
 * the disk has all data from the start, but the VM needs its restore point for as long as its definition names it.
 */
export async function pull(
  { clock, timing, host, boot, guests, tell, onChange }: Parts,
  domain: Domain,
  { signal, onProgress }: PullOptions,
): Promise<void> {
  const { uuid, name, spec } = domain;
  if (disksFromPoints(spec.disks).length === 0) return;
  const failed = (cause: string): MinimeError =>
    new MinimeError({
      kind: 'tool-failed',
      message: `The disks of ${name} could not be copied whole.`,
      cause,
    });
  const instance = boot.instances.get(uuid);
  if (instance === undefined) throw failed('domain is not running');
  const { guest, migrations } = instance;
  while ((guest.pulled ?? 0) < 1) {
    await sleepOn(clock, timing.diskCopyMs / steps, signal);
    if (boot.instances.get(uuid) !== instance) throw failed('domain is not running');
    if (instance.migrations !== migrations) throw failed('The block job was ended.');
    const problem = guests.storageFull ? 'No space left on device' : lostPoint(guests, domain);
    if (problem !== undefined) throw failed(problem);
    guest.pulled = (guest.pulled ?? 0) + 1 / steps;
    onProgress(guest.pulled);
  }
  const { content, autostart } = host.domains.get(uuid) ?? domain;
  const xml = changeDisks(content.xml, (disk) => without(disk, 'backingStore'));
  host.domains.set(uuid, { ...domainOf({ ...content, xml }), autostart });
  tell(`${name} no longer needs its restore point`);
  onChange();
}
