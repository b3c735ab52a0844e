import { useMemo } from 'react';
import type { Cluster } from '../../../health/site/clusters.ts';
import { type StopEstimate, stopEstimateOf, stopFacts } from '../../../health/site/stopEstimate.ts';
import { estimateNotes, secondsText, tierText } from '../../../health/site/stopWords.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { texts } from './texts.ts';

export function useStopEstimate(cluster: Cluster): StopEstimate {
  const facts = useConsole(stopFacts);
  return useMemo(() => stopEstimateOf(cluster, facts), [cluster, facts]);
}

interface StopOrderProps {
  estimate: StopEstimate;
  /** What happens after the VMs. */
  last: string;
  /** Number of VMs that are named in each tier. */
  named?: number;
}

/** The steps of a stop of the site with their times, and what is only assumed about them. */
export function StopOrder({ estimate, last, named }: StopOrderProps) {
  const steps = [
    ...estimate.tiers.map((tier) => ({ text: tierText(tier, named), seconds: tier.seconds })),
    { text: last, seconds: estimate.hostsS },
  ];
  return (
    <div className="mm-stop-order">
      <ol aria-label={texts.order}>
        {steps.map(({ text, seconds }) => (
          <li key={text}>
            <div>
              <span>{text}</span> <span>{secondsText(seconds)}</span>
            </div>
          </li>
        ))}
      </ol>
      {estimateNotes(estimate).map((note) => (
        <p key={note} className="mm-dim">
          {note}
        </p>
      ))}
    </div>
  );
}
