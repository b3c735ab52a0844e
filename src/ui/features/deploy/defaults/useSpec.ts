import { useMemo } from 'react';
import { useDeploy } from '../DeployContext.tsx';
import { type SpecResult, toSpec } from '../draft/toSpec.ts';
import { type ErasedDevice, erasedDevices } from './erased.ts';

export function useSpec(): SpecResult {
  const draft = useDeploy((state) => state.draft);
  const agent = useDeploy((state) => state.agent);
  return useMemo(() => toSpec(draft, agent), [draft, agent]);
}

/** The devices that the current choices would erase, and whether the admin has agreed to that. */
export function useErased(): { devices: ErasedDevice[]; isAccepted: boolean } {
  const draft = useDeploy((state) => state.draft);
  const facts = useDeploy((state) => state.facts);
  const erasable = useDeploy((state) => state.erasable);
  return useMemo(() => {
    const devices = erasedDevices(draft, facts);
    return { devices, isAccepted: devices.every(({ path }) => erasable.includes(path)) };
  }, [draft, facts, erasable]);
}
