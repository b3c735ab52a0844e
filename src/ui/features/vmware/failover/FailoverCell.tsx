import { type ClusterVmware, type EsxiVm, siteHostOf } from '../../../../health/site/vmware.ts';
import { Status } from '../../../components/status/Status.tsx';
import { Age } from '../../../components/time/Age.tsx';
import { places as words } from '../texts/failover.ts';
import { ReplicaCell } from './ReplicaCell.tsx';
import { mayHaveReplica, vmPlaces } from './vmPlaces.ts';

/** Where a VM starts if its host fails. */
export function FailoverCell({
  vm,
  vmware: { hosts: all, settings, points },
  ...ofCluster
}: {
  clusterId: string;
  clusterKey: string;
  vm: EsxiVm;
  vmware: ClusterVmware;
}) {
  if (vm.host.known.protected !== true) return <Status tone="off">{words.off}</Status>;
  if (vm.replica !== undefined) return <ReplicaCell vm={vm} {...ofCluster} />;
  const { hosts, reasons } = vmPlaces(vm, all.map(siteHostOf));
  const [kvm, at] = [settings.toKvm?.[vm.uuid], points[vm.uuid]];
  const isReady = all.some(
    (host) => hosts.includes(host.name) && !host.silent && !host.known.stopped && !host.state?.maintenance,
  );
  return (
    <>
      {hosts.length > 0 ? (
        <Status tone={isReady ? 'ok' : 'warning'}>{(isReady ? words.on : words.onceBack)(hosts)}</Status>
      ) : kvm === undefined ? (
        <Status tone="warning">{words.unprotected}</Status>
      ) : (
        <Status tone={at === undefined ? 'warning' : 'info'}>{words.kvm(kvm.to)}</Status>
      )}
      {hosts.length > 0 ? null : (
        <div className="mm-because">
          {reasons.join(' ')} {mayHaveReplica(vm, { hosts: all }) ? words.replicate : ''}
        </div>
      )}
      {kvm === undefined ? null : (
        <div className="mm-because">
          {hosts.length > 0 ? `${words.elseKvm(kvm.to)}. ` : ''}
          {at === undefined ? words.noPoint : <Age at={at} prefix={words.point} />}
        </div>
      )}
    </>
  );
}
