import { virtualIpIdPrefix } from '../../../../../src/contract/cluster/virtualIp.ts';
import type { XmlElement } from '../../../../../src/util/xml.ts';
import {
  elementsOfNode,
  QUICK_ELECTION,
  staleFenceParameters,
  verifiableCib,
  virtualIpsPreferring,
  wantedConfiguration,
  watchdogWaitS,
} from '../../cib/cib.ts';
import { containsAll, hasElement, property } from '../../cib/compare.ts';
import { overridingPairs } from '../../cib/newNames.ts';
import { masked } from '../../cib/shown.ts';
import { toXml } from '../../cib/xml.ts';
import type { Node } from '../../context.ts';
import type { Probe } from '../../facts/probe.ts';
import type { Design } from '../design.ts';
import { liveCib } from '../inspection.ts';
import { commandStep, fileStep, type Step } from '../step.ts';
import { refuseHostsBehind } from './reload.ts';
import { startGroupStep, stopGroupStep, waitForHomeStep } from './settled.ts';

/** The part of the CIB that deployment manages. This copy is on the host that last wrote it. */
export const CIB_FILE = '/var/lib/minime/cluster.xml';

export function configurationSteps(plan: Design): Step[] {
  const { leader, spec } = plan;
  const wanted = wantedConfiguration(spec, plan.timing);
  const names = spec.hosts.map((host) => host.nodeName);
  const hadResources = plan.hosts.some(({ existing }) => existing.configuredResources);
  const isLive = async (probe: Probe) => {
    const live = await liveCib(probe);
    return live !== null && containsAll(live, wanted);
  };
  return [
    fileStep(leader, 'configuration', 'Write the resources of the cluster', {
      path: CIB_FILE,
      mode: '0600',
      bytes: Buffer.from(toXml(wanted)),
      shown: toXml(masked(wanted, plan.secretParameters)),
    }),
    commandStep(leader, 'configuration', 'verify', 'Have Pacemaker check them', {
      argv: ['crm_verify', '--xml-pipe'],
      stdin: toXml(verifiableCib(spec, plan.timing)),
      done: isLive,
      verify: false,
    }),
    ...(hadResources ? [manageAgainStep(leader)] : []),
    commandStep(leader, 'configuration', 'cib', 'Give them to Pacemaker', {
      argv: ['cibadmin', '--modify', '--allow-create', '--scope', 'configuration', '--xml-file', CIB_FILE],
      done: isLive,
      guard: () => refuseHostsBehind(plan),
    }),
    ...newNameSteps(plan, wanted),
    ...staleSteps(plan, wanted),
    ...(hadResources ? names.map((name) => startGroupStep(leader, name)) : []),
    waitForHomeStep(leader, names),
  ];
}

/**
 * The removal of a cluster begins with having Pacemaker neither manage nor fence anything. If it was
 * interrupted, Pacemaker would start no failover after the next deployment either. With fencing on, an admin
 * has set the maintenance mode, and it stays.
 */
function manageAgainStep(leader: Node): Step {
  return commandStep(leader, 'configuration', 'manage', 'Have Pacemaker manage the cluster again', {
    argv: ['crm_attribute', '--type', 'crm_config', '--name', 'maintenance-mode', '--update', 'false'],
    done: async (probe) => {
      const live = await liveCib(probe);
      const is = (name: string, value: string) => live !== null && property(live, name) === value;
      return live !== null && !(is('maintenance-mode', 'true') && is('stonith-enabled', 'false'));
    },
  });
}

/** An admin or another tool may have set a property by its new name, which wins. */
function newNameSteps(plan: Design, wanted: XmlElement): Step[] {
  const before = plan.hosts.find(({ cib }) => cib !== null)?.cib ?? null;
  return (before === null ? [] : overridingPairs(before, wanted)).map((pair) => {
    const { id, name, value } = pair.attributes;
    return commandStep(plan.leader, 'configuration', `set-${id}`, `Set ${name} to ${value}`, {
      argv: ['cibadmin', '--modify', '--xml-text', toXml(pair).trim()],
      done: async (probe) => {
        const live = await liveCib(probe);
        return live !== null && (!hasElement(live, pair) || containsAll(live, pair));
      },
      guard: () => refuseHostsBehind(plan),
    });
  });
}

export const WATCHDOG_WAITS = [
  { slug: 'longer-wait', name: 'stonith-watchdog-timeout' },
  { slug: 'longer-wait-new-name', name: 'fencing-watchdog-timeout' },
];

/**
 * A host that is fenced by its watchdog alone must be off before the others count it as off. With a longer
 * token timeout or more hosts it resets itself later, so the others first learn to wait longer. A shorter wait
 * is set last, with the rest of the configuration.
 */
export function longerWaitSteps({ spec, timing, leader, hosts }: Design): Step[] {
  const isSet = (name: string) => hosts.some(({ cib }) => cib !== null && property(cib, name) !== undefined);
  if (spec.fencing.method !== 'sbd-watchdog') return [];
  const wantedS = watchdogWaitS(spec, timing);
  return WATCHDOG_WAITS.filter(({ name }) => isSet(name)).map(({ slug, name }) =>
    commandStep(leader, 'fencing', slug, `Count no host as off before ${wantedS} s`, {
      argv: ['crm_attribute', '--type', 'crm_config', '--name', name, '--update', `${wantedS}s`],
      done: async (probe) => {
        const live = await liveCib(probe);
        const present = live === null ? undefined : property(live, name);
        return Number(/^(\d+)s?$/.exec(present ?? '')?.[1]) >= wantedS;
      },
    }),
  );
}

/** True if the step changes the configuration, rather than checking it or waiting for its effect. */
export const changesCib = ({ action }: Step): boolean =>
  action.kind === 'command' && action.argv[0] === 'cibadmin';

/**
 * `cibadmin --modify` only adds and changes. This deletes what is no longer wanted: settings for the first
 * start, and fence parameters for a different number of hosts or a different fence device.
 */
function staleSteps({ leader, hosts }: Design, wanted: XmlElement): Step[] {
  const live = hosts.find(({ cib }) => cib !== null)?.cib ?? null;
  const stale = live === null ? [] : staleFenceParameters(live, wanted);
  return [QUICK_ELECTION, ...stale].map((one) => deletion(leader, one));
}

/** Stops and deletes everything in the live CIB that belongs to a removed host. */
export function withdrawalSteps(leader: Node, gone: string): Step[] {
  return [
    stopGroupStep(leader, gone),
    ...elementsOfNode(gone).map((one) => deletion(leader, one)),
    preferencesStep(leader, gone),
  ];
}

/** The virtual IPs themselves stay, and move to one of the remaining hosts. */
export function preferencesStep(leader: Node, gone: string): Step {
  return commandStep(
    leader,
    'configuration',
    `withdraw-preferences-${gone}`,
    `Have no virtual IP prefer ${gone}`,
    {
      argv: [
        ...['cibadmin', '--delete-all', '--force', '--xpath'],
        `//rsc_location[starts-with(@id,'${virtualIpIdPrefix}')][@node='${gone}']`,
      ],
      done: async (probe) => {
        const live = await liveCib(probe);
        return live !== null && virtualIpsPreferring(live, gone).length === 0;
      },
    },
  );
}

export function deletion(leader: Node, one: XmlElement): Step {
  const id = one.attributes['id'] ?? one.tag;
  return commandStep(leader, 'configuration', `withdraw-${id}`, `Withdraw ${id}`, {
    argv: ['cibadmin', '--delete', '--force', '--xml-text', toXml(one).trim()],
    done: async (probe) => {
      const live = await liveCib(probe);
      return live !== null && !hasElement(live, one);
    },
  });
}
