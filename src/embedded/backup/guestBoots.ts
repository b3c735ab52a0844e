import { parseDomain } from '../../host/adapters/linux/libvirt/definitions/domainXml.ts';
import { isServed, type ServedImage } from '../../host/backup/images/image.ts';
import { RawImage } from '../../host/backup/images/rawImage.ts';
import type { Boots } from '../../host/backup/restore/kvm/boot/boots.ts';
import { type DiskReader } from '../../host/backup/targets/repository/repository.ts';
import type { Host } from '../../host/host.ts';
import type { Guests } from '../world/guests.ts';
import { dataOf } from './plainImages.ts';

const withoutAgentMs = 60_000;

/** Embedded guests boot from any disk that is not empty, and have no screen. */
export const guestBoots = (
  host: Host,
  guests: Guests,
  open: (image: ServedImage) => Promise<DiskReader>,
): Boots => ({
  run: async ({ content, disks }, { signal }) => {
    for (const { below } of disks.values()) {
      const file = await (isServed(below) ? open(below) : RawImage.open(below.path, 'r'));
      try {
        if ((await dataOf(file).next()).done === true)
          return { report: { outcome: 'failed', text: 'It stopped within 1 s: its disk is empty.' } };
      } finally {
        await file.close();
      }
    }
    const { uuid } = parseDomain(content.xml);
    const afterMs = guests.all().find((guest) => guest.uuid === uuid)?.agentAfterMs ?? null;
    await host.clock.sleep(afterMs ?? withoutAgentMs, signal);
    return afterMs === null
      ? { report: { outcome: 'unclear', text: 'It has no guest agent that would say so.' } }
      : {
          report: {
            outcome: 'booted',
            text: `Its guest agent answered after ${Math.round(afterMs / 1000)} s.`,
          },
        };
  },
});
