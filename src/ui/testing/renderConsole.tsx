import { render } from '@testing-library/react';
import type { ReactNode } from 'react';
import type { Snapshot } from '../../contract/console-api/consoleApi.ts';
import { type Cluster, selectClusters } from '../../health/site/clusters.ts';
import { DeployProvider } from '../features/deploy/DeployContext.tsx';
import { PrioritiesProvider } from '../features/priorities/PrioritiesContext.tsx';
import { TourProvider } from '../features/tour/TourContext.tsx';
import { ConsoleProvider, useConsole } from '../store/ConsoleContext.tsx';
import { createConsoleClient } from '../store/consoleClient.ts';
import { type Handlers, ScriptedBridge } from './scriptedBridge.ts';

/** A function gets the first cluster. */
export type Content = ReactNode | ((cluster: Cluster) => ReactNode);

function Shown({ content }: { content: Content }) {
  const [cluster] = useConsole(selectClusters);
  return typeof content === 'function' ? cluster && content(cluster) : content;
}

/** Renders a part of the console on a scripted core. Resolves once the snapshot has arrived. */
export async function renderConsole(content: Content, snapshot: Snapshot, handlers: Handlers = {}) {
  window.sessionStorage.clear();
  const bridge = new ScriptedBridge(snapshot, handlers);
  const client = createConsoleClient(bridge);
  await Promise.resolve();
  await Promise.resolve();
  render(
    <ConsoleProvider client={client}>
      <DeployProvider>
        <PrioritiesProvider>
          <TourProvider>
            <Shown content={content} />
          </TourProvider>
        </PrioritiesProvider>
      </DeployProvider>
    </ConsoleProvider>,
  );
  return { bridge, client };
}
