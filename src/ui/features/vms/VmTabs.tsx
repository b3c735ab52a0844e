import { LinkTabs } from '../../components/layout/LinkTabs.tsx';
import { routeHref, type VmView } from '../../routes/routes.ts';
import { texts } from './texts/page.ts';

const words = texts.tabs;

interface VmTabsProps {
  clusterKey: string;
  uuid: string;
  name: string;
  active: VmView | 'overview';
}

/** The screens of one VM. */
export function VmTabs({ clusterKey: key, uuid, name, active }: VmTabsProps) {
  const hrefOf = (view: VmView) => routeHref({ screen: 'vm-view', key, uuid, view });
  return (
    <LinkTabs
      label={words.label(name)}
      active={active}
      tabs={[
        { key: 'overview', title: words.overview, href: routeHref({ screen: 'vm', key, uuid }) },
        { key: 'screen', title: words.screen, href: hrefOf('screen') },
        { key: 'console', title: words.console, href: hrefOf('console') },
      ]}
    />
  );
}
