import { toErrorInfo } from '../../../../contract/errors.ts';
import { inSentences } from '../../../../contract/finding.ts';
import type { Host } from '../../../host.ts';

/**
 * Starts a restored VM for a moment, under another name and without touching its disks. `obstacles`: why it cannot start.
 * `notes`: says so if that could not be tried.
 */
export async function trialStart(
  host: Host,
  uuid: string,
  signal: AbortSignal,
): Promise<{ obstacles: string[]; notes: string[] }> {
  try {
    const content = await host.hypervisor.content(uuid);
    const { obstacles } = await host.exclusively('trial', () =>
      host.hypervisor.trials.run(content, { host: '', addresses: [] }, { signal }),
    );
    return {
      obstacles: obstacles.map(inSentences),
      notes: [],
    };
  } catch (error) {
    return { obstacles: [], notes: [`Whether it starts could not be tried: ${toErrorInfo(error).message}`] };
  }
}
