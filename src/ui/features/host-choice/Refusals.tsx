import type { Target } from './target.ts';

interface RefusalsProps {
  vms: readonly Target[];
  refused: readonly { uuid: string; reason: string }[];
  textOf: (vm: string, reason: string) => string;
}

/** VMs that a host cannot take, one line each with the reason. */
export const Refusals = ({ vms, refused, textOf }: RefusalsProps) =>
  refused.map(({ uuid, reason }) => (
    <div key={uuid}>{textOf(vms.find((vm) => vm.uuid === uuid)?.name ?? uuid, reason)}</div>
  ));
