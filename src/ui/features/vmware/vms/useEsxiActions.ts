import { useState } from 'react';
import { type ErrorInfo, toErrorInfo } from '../../../../contract/errors.ts';
import type { VmwareAction } from '../../../../contract/host-api/vmwareCalls.ts';
import type { EsxiVm } from '../../../../health/site/vmware.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';

/** Not its UUID: two VMs may have the same, and an invalid one has none. */
export const keyOf = ({ host, vmx }: EsxiVm): string => `${host.name} ${vmx}`;

/** The maps are by `keyOf`. */
interface EsxiActions {
  run: (vm: EsxiVm, action: VmwareAction) => void;
  working: ReadonlyMap<string, VmwareAction>;
  errors: ReadonlyMap<string, ErrorInfo>;
  dismiss: (key: string) => void;
}

const without = <T>(map: ReadonlyMap<string, T>, key: string): Map<string, T> =>
  new Map([...map].filter(([other]) => other !== key));

/** Actions on VMs of ESXi. A shutdown takes minutes, so several may be under way. */
export function useEsxiActions(clusterId: string): EsxiActions {
  const call = useCall();
  const [working, setWorking] = useState<EsxiActions['working']>(new Map());
  const [errors, setErrors] = useState<EsxiActions['errors']>(new Map());
  const dismiss = (key: string): void => setErrors((now) => without(now, key));
  const run = async (vm: EsxiVm, action: VmwareAction): Promise<void> => {
    const key = keyOf(vm);
    dismiss(key);
    setWorking((now) => new Map(now).set(key, action));
    const problem = await call('vmware.act', {
      clusterId,
      host: vm.host.name,
      uuids: [vm.uuid],
      action,
    }).then(
      ({ results }) => results[0]?.problem,
      (thrown: unknown) => toErrorInfo(thrown),
    );
    setWorking((now) => (now.get(key) === action ? without(now, key) : now));
    if (problem !== undefined) setErrors((now) => new Map(now).set(key, problem));
  };
  return { run: (vm, action) => void run(vm, action), working, errors, dismiss };
}
