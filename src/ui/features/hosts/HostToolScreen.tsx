import { ServerIcon } from '@patternfly/react-icons';
import type { ReactNode } from 'react';
import type { HostIdentity } from '../../../health/site/hosts.ts';
import { Nothing } from '../../components/layout/Nothing.tsx';
import { HostFrame } from './HostFrame.tsx';
import type { HostTool } from './HostTabs.tsx';
import { texts } from './texts/index.ts';

const words = texts.screens;

interface HostToolScreenProps {
  hostId: string;
  tool: HostTool;
  /** Why an embedded host does not have this tool. */
  simulated: string;
  children: (host: HostIdentity) => ReactNode;
}

/** A screen that needs nothing from a host except its SSH connection. */
export function HostToolScreen({ hostId, tool, simulated, children }: HostToolScreenProps) {
  return (
    <HostFrame hostId={hostId} active={tool}>
      {({ host }) =>
        host.embedded ? (
          <Nothing title={words.notForEmbedded} icon={ServerIcon}>
            {words.simulated(host.name)} {simulated}
          </Nothing>
        ) : (
          children(host)
        )
      }
    </HostFrame>
  );
}
