import { routeHref } from '../../routes/routes.ts';

interface VmNameProps {
  /** Null if its host is in no cluster: such a VM has no page. */
  clusterKey: string | null;
  vm: { uuid: string; name: string };
}

/** The name of a VM, which leads to its page. */
export const VmName = ({ clusterKey: key, vm: { uuid, name } }: VmNameProps) =>
  key === null ? name : <a href={routeHref({ screen: 'vm', key, uuid })}>{name}</a>;
