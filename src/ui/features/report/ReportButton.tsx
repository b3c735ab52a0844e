import { Button } from '@patternfly/react-core';
import type { Cluster } from '../../../health/site/clusters.ts';
import { routeHref } from '../../routes/routes.ts';
import { texts } from './texts.ts';

export const ReportButton = ({ cluster: { id, key } }: { cluster: Cluster }) =>
  id === null ? null : (
    <Button variant="secondary" component="a" href={routeHref({ screen: 'report', key })}>
      {texts.open}
    </Button>
  );
