import { texts } from '../texts/index.ts';
import type { DeployDraft } from './draft.ts';

export const cableText = (ends: DeployDraft['serialCables'][number], { nodeNames }: DeployDraft): string =>
  texts.lines.cable(ends.map(({ hostId, port }) => `${nodeNames[hostId] ?? hostId} (${port})`));
