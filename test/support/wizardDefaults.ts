import { emptyDraft } from '../../src/ui/features/deploy/draft/draft.ts';

const { tokenMs, transport } = emptyDraft();
if (transport !== 'knet') throw new Error(`The wizard proposes ${transport}: deploy the lab with that.`);

/** What the wizard proposes. Tests deploy with it, so that they meet the timeouts that admins have. */
export const wizardDefaults = { tokenMs: Number(tokenMs), transport: { kind: transport } } as const;
