import { documentIdPrefix, hostDocuments, isDiskNote } from '../../../../src/contract/cluster/documents.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { findAll } from '../../../../src/util/xml.ts';
import type { Node } from '../context.ts';
import type { Probe } from '../facts/probe.ts';
import { liveCib } from '../plan/inspection.ts';
import { commandStep, type Step } from '../plan/step.ts';

/**
 * Makes Pacemaker forget a node that Corosync no longer knows, on each remaining host: besides the CIB, the
 * controller of each host has its own memory of nodes. `crm_node` does not wait for the controller, and a
 * busy controller may miss the request. So the step succeeds only when the controller no longer lists the
 * node.
 */
export function forgetNodeSteps(remaining: readonly Node[], nodeName: string): Step[] {
  return remaining.map((node) =>
    commandStep(node, 'configuration', `forget-${nodeName}`, `Have Pacemaker forget ${nodeName}`, {
      argv: ['crm_node', '--force', '--remove', nodeName],
      done: async (probe) => (await placesOf(probe, nodeName)).length === 0,
      wait: {
        timeoutMs: 30_000,
        pending: async (probe) => (await placesOf(probe, nodeName)).join('\n'),
        again: true,
      },
    }),
  );
}

/**
 * Removes what the host program stored about a host that has left, e.g. that it was in maintenance. Otherwise that
 * would hold for the next host with this name. Do this last: a host in maintenance must get no VMs while it is
 * still a member.
 */
export function forgetDocumentsStep(leader: Node, nodeName: string): Step {
  const { diskNotes, ...single } = hostDocuments;
  const ids = Object.values(single).map((nameOf) => `${documentIdPrefix}${nameOf(nodeName)}`);
  const notes = `${documentIdPrefix}${diskNotes(nodeName)}`;
  // As `isDiskNote`: only digits follow.
  const isNote = `starts-with(@id,'${notes}') and translate(substring-after(@id,'${notes}'),'0123456789','')=''`;
  const tests = [...ids.map((id) => `@id='${id}'`), `(${isNote})`];
  return commandStep(
    leader,
    'configuration',
    `forget-documents-${nodeName}`,
    `Forget the state of ${nodeName}`,
    {
      argv: [
        'cibadmin',
        '--delete-all',
        '--force',
        '--xpath',
        `//cluster_property_set[${tests.join(' or ')}]`,
      ],
      done: async (probe) => {
        const live = await liveCib(probe);
        const isLeft = (id = '') =>
          ids.includes(id) ||
          (id.startsWith(notes) && isDiskNote(nodeName, id.slice(documentIdPrefix.length)));
        return live !== null && findAll(live, ({ attributes }) => isLeft(attributes['id'])).length === 0;
      },
    },
  );
}

/** Without shared storage, each remaining host has a copy of its quorum disk. */
export const forgetDiskSteps = (remaining: readonly Node[], nodeName: string, keepsFiles: boolean): Step[] =>
  remaining.map((node) =>
    commandStep(node, 'configuration', `forget-disk-${nodeName}`, `Forget the quorum disk of ${nodeName}`, {
      argv: [hostPaths.command, 'forget-disk', nodeName, ...(keepsFiles ? ['--keep-files'] : [])],
      done: () => Promise.resolve(false),
      verify: false,
    }),
  );

/** Where Pacemaker still remembers the node, one line per place. */
async function placesOf(probe: Probe, nodeName: string): Promise<string[]> {
  const [cib, list] = await Promise.all([liveCib(probe), probe.exec('crm_node', '--list')]);
  if (cib === null || list.code !== 0) return [`Pacemaker does not answer on ${probe.label}.`];
  const inCib = findAll(
    cib,
    (one) => ['node', 'node_state'].includes(one.tag) && one.attributes['uname'] === nodeName,
  );
  // A line is “ID NAME STATE”.
  const inMemory = list.stdout.split('\n').some((line) => line.split(/\s+/)[1] === nodeName);
  return [
    ...(inCib.length > 0 ? [`${nodeName} is still in Pacemaker's configuration or status.`] : []),
    ...(inMemory ? [`The controller on ${probe.label} still remembers ${nodeName}.`] : []),
  ];
}
