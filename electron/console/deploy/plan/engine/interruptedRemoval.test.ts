import { expect, it } from 'vitest';
import { property } from '../../cib/compare.ts';
import { parseCib, toXml } from '../../cib/xml.ts';
import { execute } from '../../execute/execute.ts';
import { quiesceSteps } from '../../removal/steps.ts';
import { deployedCluster } from '../../testing/deployedCluster.ts';
import { specOf } from '../../testing/specs.ts';
import { CIB_FILE, configurationSteps } from './configuration.ts';

const context = {
  signal: new AbortController().signal,
  reporter: { step: () => undefined, finding: () => undefined },
};

/** A cluster whose CIB takes properties and whole configurations, as Pacemaker does. */
function cluster() {
  const { design, hosts } = deployedCluster(specOf(2));
  const leader = hosts[0];
  if (leader === undefined) throw new Error('the cluster has hosts');
  let live = toXml(design.hosts[0]?.cib ?? parseCib('<cib/>'));
  const set = (name: string, value: string) => {
    const pair = `<nvpair id="cib-bootstrap-options-${name}" name="${name}" value="${value}"/>`;
    live = live
      .replace(new RegExp(`<nvpair [^>]*name="${name}"[^>]*>`), '')
      .replace('</cluster_property_set>', `${pair}</cluster_property_set>`);
  };
  leader.answer = (argv) => {
    if (argv[0] === 'crm_attribute') set(argv[argv.indexOf('--name') + 1] ?? '', argv.at(-1) ?? '');
    if (argv.includes('--query')) return { stdout: live };
    if (argv.includes('--modify')) {
      const written = parseCib(leader.files.get(CIB_FILE)?.content.toString() ?? '');
      for (const name of ['stonith-enabled', 'maintenance-mode']) {
        const value = property(written, name);
        if (value !== undefined) set(name, value);
      }
    }
    return undefined;
  };
  const node = design.leader;
  return {
    set,
    quiesce: () => execute(quiesceSteps(node), context),
    deploy: () =>
      execute(
        configurationSteps(design).filter(({ id }) => !id.endsWith('/settled')),
        context,
      ),
    properties: () =>
      ['stonith-enabled', 'maintenance-mode'].map((name) => property(parseCib(live), name) ?? 'not set'),
  };
}

it('has Pacemaker manage a cluster again whose removal was interrupted', async () => {
  const { quiesce, deploy, properties } = cluster();
  await quiesce();
  expect(properties()).toEqual(['false', 'true']);
  await deploy();
  expect(properties()).toEqual(['true', 'false']);
});

it('leaves a maintenance mode alone that an admin has set', async () => {
  const { set, deploy, properties } = cluster();
  set('maintenance-mode', 'true');
  await deploy();
  expect(properties()).toEqual(['true', 'true']);
});
