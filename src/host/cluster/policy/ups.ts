import { upsSchema } from '../../../contract/cluster/stopTimes.ts';
import type { Host } from '../../host.ts';
import { SharedDocument } from '../../util/sharedDocument.ts';
import { noteEvent } from '../history/note.ts';

export const upsSetting = new SharedDocument('ups', upsSchema, {}, 'The time of the UPS');

/** Without `seconds`, the time is removed. */
export async function setUps(host: Host, seconds: number | undefined, by: string | undefined): Promise<void> {
  await upsSetting.change(host.engine, () => (seconds === undefined ? {} : { seconds }));
  await noteEvent(host, {
    kind: 'policy-changed',
    severity: 'info',
    by,
    text: `The time that the UPS allows was ${seconds === undefined ? 'removed' : `set to ${seconds} s`}.`,
  });
}
