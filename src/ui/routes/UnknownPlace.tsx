import { Button } from '@patternfly/react-core';
import { SearchIcon } from '@patternfly/react-icons';
import { Nothing } from '../components/layout/Nothing.tsx';
import { Screen } from '../components/layout/Screen.tsx';
import { routeHref } from './routes.ts';
import { texts } from './texts.ts';

const words = texts.unknown;

/** Shown if an address leads to something that does not exist, or no longer does. */
export function UnknownPlace({ what }: { what: 'cluster' | 'host' | 'VM' }) {
  return (
    <Screen title={words[what].title}>
      <Nothing
        title={words[what].body}
        icon={SearchIcon}
        actions={
          <Button variant="primary" component="a" href={routeHref({ screen: 'start' })}>
            {words.toStart}
          </Button>
        }
      >
        {words.hint}
      </Nothing>
    </Screen>
  );
}
