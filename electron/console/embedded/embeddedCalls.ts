import { heldElsewhere } from '../dataFiles.ts';
import type { CallsOf } from '../dispatch.ts';
import type { LockHolder } from '../files/folderLock.ts';
import type { EmbeddedCluster } from './embeddedCluster.ts';

type EmbeddedCalls = CallsOf<'embedded'>;

/**
 * The calls about the embedded cluster. `holder` is another console that holds the data folder and therefore
 * runs the cluster.
 */
export function createEmbeddedCalls(embedded: EmbeddedCluster, holder: LockHolder | null): EmbeddedCalls {
  const mustBeMine = (): void => {
    if (holder !== null) throw heldElsewhere(holder);
  };
  return {
    'embedded.start'(options) {
      mustBeMine();
      embedded.start(options);
      return {};
    },
    async 'embedded.remove'() {
      mustBeMine();
      await embedded.remove();
      return {};
    },
    async 'embedded.act'({ action }) {
      mustBeMine();
      await embedded.act(action);
      return {};
    },
  };
}
