import { siteStopLimitsS } from '../../../contract/cluster/pause.ts';
import { siteAbilities } from '../../../health/site/abilities.ts';
import { hostsOfStop, stopFacts } from '../../../health/site/stopEstimate.ts';
import { secondsText } from '../../../health/site/stopWords.ts';
import { ConfirmByTyping } from '../../components/dialogs/ConfirmByTyping.tsx';
import type { ClusterDialogProps } from '../../components/dialogs/dialogProps.ts';
import { TextField } from '../../components/fields/TextField.tsx';
import { useWholeNumber } from '../../components/fields/useWholeNumber.ts';
import { navigate } from '../../routes/useRoute.ts';
import { useCall, useConsole } from '../../store/ConsoleContext.tsx';
import { StopOrder, useStopEstimate } from './StopOrder.tsx';
import { texts } from './texts.ts';

const words = texts.stop;
const mostNamed = 30;

/** Previews the stop of the whole site, and has the admin type its name. */
export function StopSiteDialog({ cluster, clusterId, close }: ClusterDialogProps) {
  const call = useCall();
  const estimate = useStopEstimate(cluster);
  const { least, most } = siteStopLimitsS;
  const { number: withinS, field } = useWholeNumber(estimate.withinS, least, most);
  const { name, hosts } = cluster;
  const silent = hosts.filter(({ host }) => host?.freshness !== 'live').map((host) => host.name);
  const { toPowerOff, leftOn } = hostsOfStop(cluster, useConsole(stopFacts));
  const perform = async () => {
    if (withinS === undefined) return;
    const { operationId } = await call('site.stop', { clusterId, withinS, confirm: name });
    navigate({ screen: 'activity', operationId });
  };
  return (
    <ConfirmByTyping
      title={words.title(name)}
      expected={name}
      expectedIs={words.expected}
      action={words.action}
      isRefused={withinS === undefined}
      perform={perform}
      close={close}
    >
      <div className="mm-stack">
        <p>{words.order}</p>
        <StopOrder estimate={estimate} last={words.powerOff(toPowerOff)} named={mostNamed} />
        {leftOn.length === 0 ? null : <p>{words.unprotected(leftOn)}</p>}
        {silent.length === 0 ? null : <p>{words.notConnected(silent)}</p>}
        <p>
          <strong>{words.final}</strong> {words.afterwards[siteAbilities(cluster).noun]} {words.leftOn}
        </p>
      </div>
      <TextField label={words.within} help={words.withinHelp(secondsText(estimate.totalS))} {...field} />
    </ConfirmByTyping>
  );
}
