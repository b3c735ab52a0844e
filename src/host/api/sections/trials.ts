import type { TrialsSection } from '../../../contract/vm/trial.ts';
import { readTrials } from '../../cluster/run-files/trials.ts';
import { type Host, nodeNameOf } from '../../host.ts';

export const readTrialsSection = async (host: Host): Promise<TrialsSection> => ({
  host: await nodeNameOf(host),
  trials: (await readTrials(host)).map(({ hostFingerprint: _hostFingerprint, ...trial }) => trial),
});
