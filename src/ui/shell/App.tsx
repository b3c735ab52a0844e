import { Bullseye, Button, Spinner } from '@patternfly/react-core';
import { useEffect, useState } from 'react';
import { ErrorNotice } from '../components/findings/ErrorNotice.tsx';
import { DeployProvider } from '../features/deploy/DeployContext.tsx';
import { ChartRuler } from '../features/load/ChartRuler.tsx';
import { DesktopNotifier } from '../features/notifications/DesktopNotifier.tsx';
import { PrioritiesProvider } from '../features/priorities/PrioritiesContext.tsx';
import { PromptDialog } from '../features/prompts/PromptDialog.tsx';
import { GoalSteps } from '../features/start/GoalSteps.tsx';
import { TasksBar } from '../features/tasks/TasksBar.tsx';
import { TourCard } from '../features/tour/TourCard.tsx';
import { TourProvider } from '../features/tour/TourContext.tsx';
import { FoundEsxiDialog } from '../features/vmware/hosts/FoundEsxiDialog.tsx';
import type { Route } from '../routes/routes.ts';
import { useRoute } from '../routes/useRoute.ts';
import { ConsoleProvider, useConsole } from '../store/ConsoleContext.tsx';
import type { ConsoleClient } from '../store/consoleClient.ts';
import { ErrorBoundary } from './ErrorBoundary.tsx';
import { Announcer } from './frame/Announcer.tsx';
import { LinkBanner } from './frame/LinkBanner.tsx';
import { Masthead } from './frame/Masthead.tsx';
import { Navigation } from './frame/Navigation.tsx';
import { ScreenHead } from './frame/ScreenHead.tsx';
import { StartNotices } from './frame/StartNotices.tsx';
import { ScreenSwitch } from './ScreenSwitch.tsx';
import { StartFailure } from './StartFailure.tsx';
import { texts } from './texts.ts';

export function App({ client }: { client: ConsoleClient }) {
  return (
    <ConsoleProvider client={client}>
      <DeployProvider>
        <PrioritiesProvider>
          <TourProvider>
            <ErrorBoundary instead={(error) => <StartFailure error={error} />}>
              <Shell />
            </ErrorBoundary>
          </TourProvider>
        </PrioritiesProvider>
      </DeployProvider>
    </ConsoleProvider>
  );
}

function Shell() {
  useTheme();
  const route = useRoute();
  // On narrow windows the navigation covers the screen, so it closes after each click on a link.
  const [navOpenAt, setNavOpenAt] = useState<Route | null>(null);
  const isNavOpen = navOpenAt === route;
  const phase = useConsole((state) => state.phase);
  const startError = useConsole((state) => state.startError);
  if (startError !== null) return <StartFailure error={startError} />;
  if (phase === 'starting') {
    return (
      <Bullseye>
        <Spinner aria-label={texts.starting} />
      </Bullseye>
    );
  }
  return (
    <div className={isNavOpen ? 'mm-shell mm-nav-open' : 'mm-shell'}>
      <SkipLink />
      <Masthead isNavOpen={isNavOpen} onNav={() => setNavOpenAt(isNavOpen ? null : route)} />
      <Navigation />
      <main id="main" tabIndex={-1} className="mm-main">
        <LinkBanner />
        <StartNotices />
        <DesktopNotifier />
        <GoalSteps />
        <FoundEsxiDialog />
        <ScreenHead />
        <ErrorBoundary
          place={route}
          instead={(error, run) => <ErrorNotice error={error} retry={{ label: texts.tryAgain, run }} />}
        >
          <ScreenSwitch />
        </ErrorBoundary>
      </main>
      <TasksBar />
      <PromptDialog />
      <TourCard />
      <Announcer />
      <ChartRuler />
    </div>
  );
}

/** A button, not a link to `#main`: the router owns the part of the address after #. */
function SkipLink() {
  return (
    <Button variant="primary" className="mm-skip" onClick={() => document.getElementById('main')?.focus()}>
      {texts.skip}
    </Button>
  );
}

const DARK_CLASS = 'pf-v6-theme-dark';

/** Applies the chosen theme to the page. Follows the system if that is the choice. Paper is always light. */
function useTheme(): void {
  const theme = useConsole((state) => state.settings.theme);
  useEffect(() => {
    const system = window.matchMedia('(prefers-color-scheme: dark)');
    const apply = () => {
      const dark = theme === 'dark' || (theme === 'system' && system.matches);
      document.documentElement.classList.toggle(DARK_CLASS, dark);
    };
    apply();
    const listening = new AbortController();
    system.addEventListener('change', apply, listening);
    window.addEventListener(
      'beforeprint',
      () => document.documentElement.classList.remove(DARK_CLASS),
      listening,
    );
    window.addEventListener('afterprint', apply, listening);
    return () => listening.abort();
  }, [theme]);
}
