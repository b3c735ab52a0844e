import {
  Button,
  MastheadBrand,
  MastheadContent,
  MastheadLogo,
  MastheadMain,
  Masthead as PfMasthead,
} from '@patternfly/react-core';
import { BarsIcon } from '@patternfly/react-icons';
import { selectConcerns } from '../../../health/problems/concerns.ts';
import { selectClusters, selectIsCurrent } from '../../../health/site/clusters.ts';
import { Status } from '../../components/status/Status.tsx';
import { Search } from '../../features/search/Search.tsx';
import { routeHref } from '../../routes/routes.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { texts } from '../texts.ts';
import iconUrl from './icon.svg';

interface MastheadProps {
  isNavOpen: boolean;
  onNav: () => void;
}

export function Masthead({ isNavOpen, onNav }: MastheadProps) {
  return (
    <PfMasthead className="mm-masthead">
      <MastheadMain>
        <Button
          variant="plain"
          className="mm-nav-button"
          icon={<BarsIcon />}
          aria-label={texts.navigation.button}
          aria-expanded={isNavOpen}
          onClick={onNav}
        />
        <MastheadBrand>
          <MastheadLogo href={routeHref({ screen: 'start' })} className="mm-logo">
            <img src={iconUrl} alt="" width={28} height={28} />
            <span>Minime</span>
          </MastheadLogo>
        </MastheadBrand>
      </MastheadMain>
      <MastheadContent>
        <div className="mm-masthead-end">
          <Search />
          <ProblemCount />
        </div>
      </MastheadContent>
    </PfMasthead>
  );
}

/** The number of problems, visible on every screen. Links to the list of them. */
function ProblemCount() {
  const { open: problems, acknowledged } = useConsole(selectConcerns);
  const hosts = useConsole((state) => state.hostIds.length);
  const linkUp = useConsole((state) => state.linkUp);
  const isCurrent = useConsole(selectIsCurrent);
  const hasCluster = useConsole((state) => selectClusters(state).length > 0);
  if (hosts === 0) return null;
  if (!linkUp) return <Status tone="unknown">{texts.notUpToDate}</Status>;
  const errors = problems.filter(({ finding }) => finding.severity === 'error').length;
  const warnings = problems.filter(({ finding }) => finding.severity === 'warning').length;
  // Hosts without a cluster report nothing yet, which is not the same as no problems.
  if (errors === 0 && warnings === 0 && !hasCluster) return null;
  if (errors === 0 && warnings === 0)
    return isCurrent ? (
      <Status tone={acknowledged.length === 0 ? 'ok' : 'info'}>
        {acknowledged.length === 0 ? texts.noProblems : texts.noNewProblems}
      </Status>
    ) : (
      <Status tone="unknown">{texts.notUpToDate}</Status>
    );
  return (
    <a href={routeHref({ screen: 'problems' })} className="mm-problem-count" title={texts.allProblems}>
      {errors > 0 ? <Status tone="error">{texts.errors(errors)}</Status> : null}
      {warnings > 0 ? <Status tone="warning">{texts.warnings(warnings)}</Status> : null}
    </a>
  );
}
