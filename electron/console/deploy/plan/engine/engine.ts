import { element, findAll, type XmlElement } from '../../../../../src/util/xml.ts';
import { QUICK_ELECTION, wholeCib } from '../../cib/cib.ts';
import { parseCib, toXml } from '../../cib/xml.ts';
import { fileContains, testPath } from '../../facts/answers.ts';
import type { Probe } from '../../facts/probe.ts';
import type { Design } from '../design.ts';
import { engineUnits } from '../files.ts';
import type { Inspection } from '../inspection.ts';
import { watchdogSteps } from '../sbd/watchdog.ts';
import { allAre, commandStep, fileStep, type Step } from '../step.ts';
import { reloadSteps, runsPackageExample } from './reload.ts';

export function engineSteps(plan: Design, host: Inspection, signal: AbortSignal): Step[] {
  const { node } = host;
  const units = engineUnits(plan);
  // The client of the witness has its own step, which explains why it gets no vote.
  const needed = units.filter((unit) => unit !== 'corosync-qdevice.service');
  // SBD starts and stops together with Corosync, so it is not listed.
  const started = needed.filter((unit) => unit !== 'sbd.service');
  return [
    ...reloadSteps(plan, host, signal),
    commandStep(node, 'engine', 'enable', 'Start the engine at every boot', {
      argv: ['systemctl', 'enable', ...units],
      done: (probe) => allAre(probe, 'is-enabled', units, 'enabled'),
    }),
    ...firstCibSteps(plan, host),
    ...watchdogSteps(plan.spec, host),
    commandStep(node, 'engine', 'start', 'Start Corosync and Pacemaker', {
      // A Corosync that runs with the package's example configuration must be restarted.
      argv: ['systemctl', runsPackageExample(plan, host) ? 'restart' : 'start', ...started],
      done: async (probe) =>
        (await allAre(probe, 'is-active', needed, 'active')) &&
        (await runsCluster(probe, plan.spec.clusterName)),
      timeoutMs: 120_000,
      wait: {
        timeoutMs: 60_000,
        pending: async (probe) => {
          const answer = await probe.exec('systemctl', 'status', '--no-pager', '--lines=8', ...units);
          return `Corosync and Pacemaker do not run on ${node.name}.\n${answer.stdout}`;
        },
      },
    }),
  ];
}

const FIRST_CIB = '/var/lib/minime/first-cib.xml';
export const CIB_FOLDER = '/var/lib/pacemaker/cib';
export const PACEMAKER_CIB = `${CIB_FOLDER}/cib.xml`;

/**
 * When Pacemaker starts for the first time, it waits 20 s (`dc-deadtime`) for other hosts before it calls an
 * election. Here this wait is unnecessary, since all hosts start together and nothing can be fenced yet. The
 * final configuration restores the default: later, a host that boots more slowly must not be considered dead.
 *
 * A host must not join with the configuration of another cluster or of its package's example. Pacemaker gives
 * all hosts the configuration that was changed most often, so this one could replace that of the cluster, with
 * all its resources and documents (`do_dc_join_filter_offer` in controld_join_dc.c).
 */
function firstCibSteps(plan: Design, host: Inspection): Step[] {
  const { node } = host;
  const name = { name: 'cluster-name', value: plan.spec.clusterName };
  const first = wholeCib(
    element('configuration', {}, [
      element('crm_config', {}, [
        element('cluster_property_set', { id: 'cib-bootstrap-options' }, [
          QUICK_ELECTION,
          element('nvpair', { id: 'cib-bootstrap-options-cluster-name', ...name }),
        ]),
      ]),
      element('nodes', {}),
      element('resources', {}),
      element('constraints', {}),
    ]),
  );
  return [
    fileStep(node, 'engine', 'Write a first configuration for Pacemaker', {
      path: FIRST_CIB,
      mode: '0644',
      bytes: Buffer.from(toXml(first)),
      shown: toXml(first),
    }),
    ...(runsPackageExample(plan, host)
      ? [
          commandStep(node, 'engine', 'stop-example', 'Stop Pacemaker, which runs without a cluster', {
            argv: ['systemctl', 'stop', 'pacemaker.service'],
            done: async (probe) => !(await allAre(probe, 'is-active', ['pacemaker.service'], 'active')),
          }),
        ]
      : []),
    commandStep(node, 'engine', 'former-cib', 'Have Pacemaker forget any other cluster', {
      argv: ['find', CIB_FOLDER, '-type', 'f', '-delete'],
      done: async (probe) => {
        if (!(await testPath(probe, '-e', PACEMAKER_CIB))) return true;
        // Preflight refuses hosts with resources of another cluster.
        const signs = [`name="cluster-name" value="${name.value}"`, '<primitive'];
        const found = signs.map((sign) => fileContains(probe, PACEMAKER_CIB, sign));
        return (await Promise.all(found)).includes(true);
      },
    }),
    commandStep(node, 'engine', 'first-cib', 'Have Pacemaker begin with it', {
      argv: ['install', '--owner=hacluster', '--group=haclient', '--mode=0600', FIRST_CIB, PACEMAKER_CIB],
      done: (probe) => testPath(probe, '-e', PACEMAKER_CIB),
    }),
  ];
}

export function membershipSteps(plan: Design): Step[] {
  const names = plan.spec.hosts.map((host) => host.nodeName);
  return [
    commandStep(plan.leader, 'membership', 'online', 'Wait until all hosts are members', {
      argv: CRM_MON,
      done: async (probe) => (await offline(probe, names)).length === 0,
      mayFail: true,
      wait: {
        timeoutMs: 120_000,
        pending: async (probe) => `Not yet members: ${(await offline(probe, names)).join(', ')}.`,
      },
    }),
  ];
}

export const CRM_MON = ['crm_mon', '--one-shot', '--inactive', '--output-as=xml'];

/** The status of the whole cluster, as seen by Pacemaker. Null if Pacemaker does not answer. */
export async function monitor(probe: Probe): Promise<XmlElement | null> {
  const answer = await probe.xml(...CRM_MON);
  return answer.code === 0 ? parseCib(answer.stdout) : null;
}

async function offline(probe: Probe, names: readonly string[]): Promise<string[]> {
  const view = await monitor(probe);
  if (view === null) return [...names];
  const online = new Set(
    findAll(view, (one) => one.tag === 'node' && one.attributes['online'] === 'true')
      .filter((one) => one.attributes['pending'] !== 'true' && one.attributes['unclean'] !== 'true')
      .map((one) => one.attributes['name']),
  );
  return names.filter((name) => !online.has(name));
}

async function runsCluster(probe: Probe, clusterName: string): Promise<boolean> {
  const answer = await probe.exec('corosync-cmapctl', '-g', 'totem.cluster_name');
  return answer.code === 0 && answer.stdout.trim().endsWith(`= ${clusterName}`);
}
