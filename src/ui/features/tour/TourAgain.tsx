import { Button } from '@patternfly/react-core';
import { selectClusters } from '../../../health/site/clusters.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { useTour } from './TourContext.tsx';
import { texts } from './texts.ts';

export function TourAgain() {
  const { go } = useTour();
  const possible = useConsole(selectClusters).length > 0;
  return (
    <div className="mm-bar">
      <Button variant="secondary" isDisabled={!possible} onClick={() => go(0)}>
        {texts.take}
      </Button>
      <span className="mm-dim">{possible ? texts.contents : texts.needsCluster}</span>
    </div>
  );
}
