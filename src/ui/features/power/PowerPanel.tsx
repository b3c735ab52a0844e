import { siteStopLimitsS } from '../../../contract/cluster/pause.ts';
import { type Cluster, isPaused } from '../../../health/site/clusters.ts';
import { isTooSlow, type StopEstimate, withinOnBattery } from '../../../health/site/stopEstimate.ts';
import { secondsText, upsText } from '../../../health/site/stopWords.ts';
import { Command } from '../../components/Command.tsx';
import { DialogButton } from '../../components/dialogs/DialogButton.tsx';
import type { SiteDialogProps } from '../../components/dialogs/dialogProps.ts';
import { FormDialog } from '../../components/dialogs/FormDialog.tsx';
import { TextField } from '../../components/fields/TextField.tsx';
import { useWholeNumber } from '../../components/fields/useWholeNumber.ts';
import { Panel } from '../../components/layout/Panel.tsx';
import { Status } from '../../components/status/Status.tsx';
import { useCall } from '../../store/ConsoleContext.tsx';
import { StopOrder, useStopEstimate } from './StopOrder.tsx';
import { texts } from './texts.ts';

/** How long the site takes to stop, beside the time that its UPS allows. */
export function PowerPanel({ cluster }: { cluster: Cluster }) {
  const estimate = useStopEstimate(cluster);
  const { id } = cluster;
  if (id === null) return null;
  const isLive = cluster.viewFrom.freshness === 'live';
  const tone = estimate.upsS === undefined ? 'info' : isTooSlow(estimate) ? 'warning' : 'ok';
  return (
    <Panel
      title={texts.title}
      actions={
        <DialogButton text={texts.ups.open} size="sm" isOffered={isLive && !isPaused(cluster)}>
          {(close) => <UpsDialog clusterId={id} estimate={estimate} close={close} />}
        </DialogButton>
      }
    >
      {isLive ? (
        <div className="mm-stack">
          <div>
            <Status tone={tone}>{texts.takes(secondsText(estimate.totalS))}</Status>
            <div className="mm-indent">{upsText(estimate)}</div>
          </div>
          <StopOrder estimate={estimate} last={texts.lastWrites} />
        </div>
      ) : (
        <Status tone="unknown">{texts.notConnected}</Status>
      )}
    </Panel>
  );
}

function UpsDialog({ clusterId, estimate, close }: SiteDialogProps & { estimate: StopEstimate }) {
  const words = texts.ups;
  const call = useCall();
  const { number: seconds, field } = useWholeNumber(
    estimate.upsS,
    siteStopLimitsS.least,
    siteStopLimitsS.most,
    { mayBeEmpty: true },
  );
  return (
    <FormDialog
      title={words.title}
      action={words.action}
      isDisabled={field.problem !== undefined}
      submit={() => call('site.setUps', { clusterId, seconds }).then(() => true)}
      close={close}
    >
      <TextField label={words.label} help={words.help} {...field} />
      <div className="mm-stack">
        <p>{words.how}</p>
        <Command text={words.command(withinOnBattery({ ...estimate, upsS: seconds }))} />
      </div>
    </FormDialog>
  );
}
