import { toErrorInfo } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import type { VmwareSection } from '../../../contract/host-api/vmwareSection.ts';
import { noVmware, type VmwareSettings } from '../../../contract/vmware/vmwareSettings.ts';
import { readStandbyProblems, readVmwareStatus } from '../../cluster/run-files/vmwareStatus.ts';
import { kvmMoves, vmwareSettings } from '../../cluster/vmware-access/settings.ts';
import { configIfGood, type Host, nodeNameOf } from '../../host.ts';
import { knownCopies } from '../../store/register/entryFiles.ts';
import { agentDown, isAgentDown } from '../../vmware/agentDown.ts';
import { moveProblems } from '../../vmware/moves/problems.ts';
import { labelledKeeper } from './copyLabels.ts';

export async function readVmwareSection(host: Host): Promise<VmwareSection> {
  const { keeper, problems } = await readVmwareStatus(host);
  const none = { settings: noVmware, moves: [], problems: [] };
  if ((await configIfGood(host)) === undefined) return none;
  try {
    const [settings, { moves }] = await Promise.all([
      vmwareSettings.read(host.engine),
      kvmMoves.read(host.engine),
    ]);
    const lasting = [
      ...(await missingTools(host, settings)),
      ...(keeper === undefined ? [] : moves.flatMap(moveProblems)),
    ];
    // What a dead agent has left is no longer true.
    if (settings.hosts.length > 0 && (await isAgentDown(host, keeper !== undefined)))
      return { settings, moves, problems: [...lasting, await agentDown(host, await nodeNameOf(host))] };
    return {
      settings,
      moves,
      keeper: keeper && labelledKeeper(await knownCopies(host), keeper),
      problems: [...problems, ...(await readStandbyProblems(host)), ...lasting],
    };
  } catch (error) {
    // The section `cluster` says that the engine is down. A cluster without VMware hosts must not get a second error.
    if (keeper === undefined && toErrorInfo(error).kind === 'unreachable')
      return { ...none, problems: await readStandbyProblems(host) };
    throw error;
  }
}

/** Every host checks them, since any may become the keeper. */
async function missingTools(host: Host, { hosts }: VmwareSettings): Promise<Finding[]> {
  const tools = hosts.flatMap((known) => (known.protected ? ['ping', known.board?.agent ?? []].flat() : []));
  const found: Finding[] = [];
  for (const tool of new Set(tools)) {
    if (await host.machine.hasTool(tool)) continue;
    const self = await nodeNameOf(host);
    const [loss, remedy] =
      tool === 'ping'
        ? ['fail over VMware hosts', 'Install iputils-ping there; on RHEL and SUSE, iputils.']
        : ['fence VMware hosts', 'Install the package with that fence agent there.'];
    const title = `${self} cannot ${loss}: ${tool} is not installed.`;
    found.push({ id: 'vmware-tool-missing', severity: 'error', host: self, subject: tool, title, remedy });
  }
  return found;
}
