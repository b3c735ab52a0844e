import { createContext, type ReactNode, useContext, useState } from 'react';
import { useStore } from 'zustand';
import { createDeployStore, type DeployState, type DeployStore } from './draft/deployStore.ts';
import type { DeployDraft } from './draft/draft.ts';

export const DeployContext = createContext<DeployStore | null>(null);

/** Sits above the screens, so the wizard keeps its input while the admin looks at another screen. */
export function DeployProvider({ children }: { children: ReactNode }) {
  const [store] = useState(() => createDeployStore(window.sessionStorage));
  return <DeployContext value={store}>{children}</DeployContext>;
}

export function useDeployStore(): DeployStore {
  const store = useContext(DeployContext);
  if (store === null) throw new Error('This component stands outside of DeployProvider.');
  return store;
}

export function useDeploy<T>(selector: (state: DeployState) => T): T {
  return useStore(useDeployStore(), selector);
}

/**
 * True from the start of a deployment until the admin opens the new cluster or starts over. Its hosts may all
 * be in the cluster before the deployment is complete.
 */
export const useHasDeployment = (): boolean => useDeploy(({ runId }) => runId !== null);

export type EditDraft = (change: (draft: DeployDraft) => DeployDraft) => void;

export function useEditDraft(): EditDraft {
  const store = useDeployStore();
  return (change) => store.setState((state) => ({ draft: change(state.draft) }));
}
