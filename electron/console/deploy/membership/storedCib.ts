import { MinimeError } from '../../../../src/contract/errors.ts';
import { findAll, type XmlElement } from '../../../../src/util/xml.ts';
import { elementsOfNode, fenceResourceIds, wantedConfiguration } from '../cib/cib.ts';
import { property } from '../cib/compare.ts';
import type { Node } from '../context.ts';
import type { Probe } from '../facts/probe.ts';
import { type Design, isJoining } from '../plan/design.ts';
import {
  configurationSteps,
  deletion,
  preferencesStep,
  WATCHDOG_WAITS,
} from '../plan/engine/configuration.ts';
import { CIB_FOLDER, PACEMAKER_CIB } from '../plan/engine/engine.ts';
import { liveCib } from '../plan/inspection.ts';
import { allAre, commandStep, type Step } from '../plan/step.ts';
import { withInput } from '../plan/witness.ts';
import { forgetDocumentsStep } from './forgetNode.ts';

/*
 * Pacemaker's configuration is changed in its file on each host, while it is stopped. It could not start with
 * the old one: it would fence a removed host that it still lists, and it exits if it is to wait for watchdogs
 * while SBD does not run (`pcmk__valid_fencing_watchdog_timeout`). With `CIB_file`, its own tools change the
 * file, count its version up and sign it (`cib_file_write_live`).
 */

const ON_FILE = ['env', `CIB_file=${PACEMAKER_CIB}`];

/** `gone`: the hosts whose resources and state are deleted, even if a successor has the same name. */
export function storedCibSteps(plan: Design, source: Node, gone: readonly string[]): Step[] {
  const names = plan.spec.hosts.map(({ nodeName }) => nodeName);
  return plan.hosts.flatMap(({ node }) => {
    const ofWanted = configurationSteps({ ...plan, leader: node }).filter(
      ({ id, action }) => action.kind === 'file' || id.endsWith('/cib'),
    );
    const edits = [
      ...gone.flatMap((name) => [
        ...elementsOfNode(name).map((one) => deletion(node, one)),
        ...(names.includes(name) ? [] : [preferencesStep(node, name)]),
        forgetDocumentsStep(node, name),
        nodeStep(node, name),
      ]),
      ...formerFencingSteps(plan, node),
      ...ofWanted,
    ];
    return [...(isJoining(plan, node) ? [copyStep(node, source)] : []), ...edits.map(onFile)];
  });
}

function onFile(step: Step): Step {
  const { action } = step;
  if (action.kind !== 'command') return step;
  const done = (probe: Probe): Promise<boolean> =>
    action.done({ ...probe, xml: (...argv) => probe.xml(...ON_FILE, ...argv) });
  return { ...step, action: { ...action, argv: [...ON_FILE, ...action.argv], done, guard: mustBeStopped } };
}

/** A Pacemaker that runs would overwrite the file. */
async function mustBeStopped(probe: Probe): Promise<void> {
  if (!(await allAre(probe, 'is-active', ['pacemaker.service'], 'active'))) return;
  throw new MinimeError({
    kind: 'conflict',
    message: 'High availability was resumed in the middle of the change.',
    remedy: 'Choose “Finish the change” on the Overview.',
  });
}

/**
 * All hosts start together, and take the configuration that was changed most often. An empty one on the new
 * host could win if that host started first, and all settings would be lost.
 */
function copyStep(node: Node, source: Node): Step {
  const install = `install --owner=hacluster --group=haclient --mode=0600 "$given" ${PACEMAKER_CIB}`;
  return commandStep(node, 'storage', 'copy-cib', `Take over the configuration of ${source.name}`, {
    argv: withInput(`find ${CIB_FOLDER} -type f -delete; ${install}`),
    input: async (signal) =>
      Buffer.from((await source.remote.run(['cat', PACEMAKER_CIB], { asRoot: true, signal })).stdout),
    guard: mustBeStopped,
    done: () => Promise.resolve(false),
    verify: false,
  });
}

function xpathStep(
  node: Node,
  slug: string,
  title: string,
  paths: readonly string[],
  isLeft: (cib: XmlElement) => boolean,
): Step {
  return commandStep(node, 'configuration', slug, title, {
    argv: ['cibadmin', '--delete-all', '--force', '--xpath', paths.join('|')],
    done: async (probe) => {
      const cib = await liveCib(probe);
      return cib !== null && !isLeft(cib);
    },
  });
}

const nodeStep = (node: Node, name: string): Step =>
  xpathStep(
    node,
    `forget-${name}`,
    `Have Pacemaker forget ${name}`,
    [`//nodes/node[@uname='${name}']`, `//node_state[@uname='${name}']`],
    (cib) => findAll(cib, ({ attributes }) => attributes['uname'] === name).length > 0,
  );

/** Deletes what only another way of fencing needs. Fence devices that an admin has added stay. */
function formerFencingSteps({ spec, timing }: Design, node: Node): Step[] {
  const wanted = wantedConfiguration(spec, timing);
  const agentOf = (cib: XmlElement, id: string): string | undefined =>
    findAll(cib, ({ tag, attributes }) => tag === 'primitive' && attributes['id'] === id)[0]?.attributes[
      'type'
    ];
  const ids = fenceResourceIds(spec.hosts.map(({ nodeName }) => nodeName));
  const waits = WATCHDOG_WAITS.map(({ name }) => name);
  const isFormer = (found: string | undefined, now: string | undefined): boolean =>
    found !== undefined && found !== now;
  return [
    ...ids.map((id) =>
      xpathStep(
        node,
        `former-${id}`,
        `Withdraw ${id} if it is of a former fencing`,
        [`//rsc_location[@rsc='${id}']`, `//primitive[@id='${id}']`],
        (cib) => isFormer(agentOf(cib, id), agentOf(wanted, id)),
      ),
    ),
    ...waits.map((name) =>
      xpathStep(
        node,
        `former-${name}`,
        `Withdraw a former ${name}`,
        [`//crm_config//nvpair[@name='${name}']`],
        (cib) => isFormer(property(cib, name), property(wanted, name)),
      ),
    ),
  ];
}
