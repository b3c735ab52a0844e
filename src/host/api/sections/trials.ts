import type { TrialsSection } from '../../../contract/vm/trial.ts';
import { readTrials } from '../../cluster/run-files/trials.ts';
import { readUplinks, withDeadUplinks } from '../../cluster/run-files/uplinks.ts';
import { type Host, nodeNameOf } from '../../host.ts';

export const readTrialsSection = async (host: Host): Promise<TrialsSection> => ({
  host: await nodeNameOf(host),
  trials: withDeadUplinks(await readTrials(host), (await readUplinks(host)).dead).map(
    ({ hostFingerprint: _hostFingerprint, networks: _networks, ...trial }) => trial,
  ),
});
