import { Td } from '@patternfly/react-table';
import type { ReactNode } from 'react';
import type { Failover } from '../../../health/site/failovers.ts';
import { Status } from '../../components/status/Status.tsx';
import { routeHref } from '../../routes/routes.ts';
import { statusOf, titleOf } from './failoverWords.ts';
import { texts } from './texts.ts';
import { WhenCell } from './WhenCell.tsx';

interface FailoverCellsProps {
  failover: Failover;
  clusterKey: string;
  /** Shown below the title. */
  children?: ReactNode;
}

/** The cells that a failover has in every list: when, what, its state, and which host handled it. */
export function FailoverCells({ failover, clusterKey, children }: FailoverCellsProps) {
  const { id, begun, owner } = failover;
  const status = statusOf(failover);
  return (
    <>
      <WhenCell at={begun} />
      <Td dataLabel={texts.table.what}>
        <a href={routeHref({ screen: 'failover', key: clusterKey, id })}>{titleOf(failover)}</a>
        {children}
      </Td>
      <Td dataLabel={texts.table.state}>
        <Status tone={status.tone}>{status.word}</Status>
      </Td>
      <Td dataLabel={texts.table.by}>{owner}</Td>
    </>
  );
}
