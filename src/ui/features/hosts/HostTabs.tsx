import type { HostIdentity } from '../../../health/site/hosts.ts';
import { LinkTabs } from '../../components/layout/LinkTabs.tsx';
import { routeHref } from '../../routes/routes.ts';
import { texts } from './texts/index.ts';

const words = texts.screens;

export type HostTool = 'terminal' | 'log';

/** The screens of one host. */
export function HostTabs({ host, active }: { host: HostIdentity; active: HostTool | 'state' }) {
  const hostId = host.id;
  return (
    <LinkTabs
      label={words.label(host.name)}
      active={active}
      tabs={[
        { key: 'state', title: words.state, href: routeHref({ screen: 'host', hostId }) },
        { key: 'log', title: words.log, href: routeHref({ screen: 'host-log', hostId }) },
        { key: 'terminal', title: words.terminal, href: routeHref({ screen: 'host-terminal', hostId }) },
      ]}
    />
  );
}
