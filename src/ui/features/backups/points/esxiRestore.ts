import { useState } from 'react';
import { offers } from '../../../../contract/vmware/probe.ts';
import { type Datastore, takesFiles } from '../../../../contract/vmware/vmwareState.ts';
import type { ClusterVmware, EsxiHost, EsxiVm } from '../../../../health/site/vmware.ts';
import { texts } from '../texts/index.ts';

const words = texts.restore.esxi;

/** Where on ESXi a VM is restored, as chosen in the dialog. */
export interface EsxiPlace {
  hosts: string[];
  /** Why no host is offered, if none is. */
  whyNot: string | undefined;
  host: string;
  datastores: Datastore[];
  /** Its ID. */
  datastore: string;
  choose: (part: { host: string; datastore?: string }) => void;
}

const refusalOf = ({ name, live, known: { probe } }: EsxiHost): string | undefined =>
  !live ? words.silent(name) : offers(probe, 'restore') ? undefined : words.notProved(name);

/** Proposes the host and the datastore of the original, otherwise those with most room. */
export function useEsxiPlace(vmware: ClusterVmware | undefined, original: EsxiVm | undefined): EsxiPlace {
  const [chosen, choose] = useState<{ host: string; datastore?: string }>();
  const all = vmware?.hosts ?? [];
  const able = all.filter((each) => refusalOf(each) === undefined);
  const host = able.find(({ name }) => name === (chosen?.host ?? original?.host.name)) ?? able[0];
  const datastores = (host?.state?.datastores ?? [])
    .filter(takesFiles)
    .sort((one, other) => other.free - one.free);
  const datastore =
    datastores.find(({ id }) => id === chosen?.datastore) ??
    datastores.find(({ path }) => original?.vmx.startsWith(`${path}/`)) ??
    datastores[0];
  return {
    hosts: able.map(({ name }) => name),
    whyNot:
      able.length > 0 ? undefined : all.length === 0 ? words.none : all.slice(0, 3).map(refusalOf).join(' '),
    ...{ host: host?.name ?? '', datastores, datastore: datastore?.id ?? '', choose },
  };
}

/** The port groups that a VM of ESXi uses. If it is lost, all that it may have used. */
export const portGroupsOf = (vmware: ClusterVmware | undefined, original: EsxiVm | undefined): string[] =>
  original?.networks ?? [
    ...Object.keys(vmware?.settings.networks ?? {}),
    ...(vmware?.hosts ?? []).flatMap(({ state }) => state?.networks ?? []),
  ];
