import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import { isAlone } from '../../../contract/host-api/manifest.ts';
import { knownUpdaters, type UpdaterId, updaters } from '../../../contract/host-api/unattendedUpgrades.ts';
import { configIfGood, type Host, nodeNameOf } from '../../host.ts';

/** A host that belongs to no cluster has no engine that an update could restart. */
export async function readUpdaters(
  host: Host,
  nodeName: string,
): Promise<{ risky: UpdaterId[]; problems: Finding[] }> {
  const config = await configIfGood(host);
  if (config === undefined || isAlone(config)) return { risky: [], problems: [] };
  try {
    const risky = (await host.machine.updaters?.risky()) ?? [];
    return { risky, problems: risky.length === 0 ? [] : [riskFinding(nodeName, risky)] };
  } catch (error) {
    const { message, cause = '' } = toErrorInfo(error);
    const unknown: Finding = {
      id: 'unattended-upgrades-unknown',
      severity: 'warning',
      host: nodeName,
      title: `It is not known whether unattended upgrades may restart Corosync on ${nodeName}.`,
      cause: `${message} ${cause}`.trim(),
      remedy: 'Fix the settings of the package manager, or of the program that updates this host.',
    };
    return { risky: [], problems: [unknown] };
  }
}

function riskFinding(host: string, ids: readonly UpdaterId[]): Finding {
  const found = ids.map((id) => updaters[id]);
  const offer = 'Choose "Leave these updates to Minime" in the console.';
  return {
    id: 'unattended-upgrades',
    severity: 'warning',
    host,
    title: `Unattended upgrades may restart Corosync on ${host} while VMs run there.`,
    cause: `${found.map(({ risk }) => risk).join(' ')} A host whose cluster software stops may be fenced, or lose its protection.`,
    remedy: [
      ...new Set(found.map(({ byHand = offer }) => byHand)),
      'Then install such updates with "Update all hosts".',
    ].join(' '),
  };
}

/** Applies the remedies that the admin has seen, as far as they are needed, and makes sure that they work. */
export async function restrainUpdaters(host: Host, seen: readonly string[]): Promise<void> {
  const nodeName = await nodeNameOf(host);
  const wanted = knownUpdaters(seen).filter((id) => updaters[id].remedy !== undefined);
  const open = async (): Promise<UpdaterId[]> =>
    (await readUpdaters(host, nodeName)).risky.filter((id) => wanted.includes(id));
  await host.machine.updaters?.restrain(await open());
  const [left] = await open();
  if (left === undefined) return;
  throw new MinimeError({
    kind: 'conflict',
    host: nodeName,
    message: `${updaters[left].remedy?.path} has no effect on ${nodeName}.`,
    cause: `Another setting overrides it, so ${updaters[left].risk}`,
    remedy: 'Find that setting, for apt with "apt-config dump" and in /etc/apt/apt.conf, and remove it.',
  });
}
