import { emptyDraft } from '../../src/ui/features/deploy/draft/draft.ts';

const { tokenMs, transport } = emptyDraft();
if (transport !== 'knet') throw new Error(`The wizard proposes ${transport}: deploy the lab with that.`);

/**
 * What the wizard proposes, so that tests meet the timeouts that admins have. In the order of the schema, as the console
 * passes it on: hosts store a spec as it comes, and an update compares checksums.
 */
export const wizardDefaults = { transport: { kind: transport }, tokenMs: Number(tokenMs) } as const;
