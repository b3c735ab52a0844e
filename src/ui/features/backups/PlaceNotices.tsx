import { Alert } from '@patternfly/react-core';
import { formatBytes } from '../../../util/words.ts';
import { formatSpan } from '../../components/format.ts';
import { ForeignPoints } from './ForeignPoints.tsx';
import type { NewPlaceState } from './place/useNewPlace.ts';
import { SeenPlaces } from './SeenPlaces.tsx';
import { texts } from './texts/index.ts';

/** The time to write this many bytes shows what a rate means. */
const sampleBytes = 100 * 2 ** 30;

/** What the hosts have found at the place of a new repository, for the admin to decide about. */
export function PlaceNotices({ place: { review, form, trusts, setTrusts } }: { place: NewPlaceState }) {
  if (review === undefined) return null;
  const { seen, missing, slowRate, warnings, foreignVms } = review;
  return (
    <>
      {missing.length > 0 ? <SeenPlaces seen={seen} missing={missing} kind={form.kind} /> : null}
      {slowRate === undefined ? null : (
        <Alert variant="warning" isInline component="p" title={texts.slow.title(formatBytes(slowRate))}>
          <p>{texts.slow.meaning(formatSpan((sampleBytes / slowRate) * 1000))}</p>
        </Alert>
      )}
      {warnings.map(({ title, meaning }) => (
        <Alert key={title} variant="warning" isInline component="p" title={title}>
          <p>{meaning}</p>
        </Alert>
      ))}
      {foreignVms > 0 ? <ForeignPoints vms={foreignVms} trusts={trusts} onChange={setTrusts} /> : null}
    </>
  );
}
