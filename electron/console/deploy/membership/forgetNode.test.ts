import { describe, expect, it } from 'vitest';
import type { Node } from '../context.ts';
import { execute } from '../execute/execute.ts';
import { ScriptedHost } from '../testing/scriptedHost.ts';
import { forgetDocumentsStep, forgetNodeSteps } from './forgetNode.ts';

const context = {
  signal: new AbortController().signal,
  reporter: { step: () => undefined, finding: () => undefined },
};

/**
 * Members n1 and n2 of a cluster that used to include n3. The first `lost` requests to a controller get lost.
 */
function setUp(lost: number, cibHas = true) {
  const remembering = new Set(['n1', 'n2']);
  let inCib = cibHas;
  let requests = 0;
  const nodes = ['n1', 'n2'].map((name): Node & { remote: ScriptedHost } => {
    const remote = new ScriptedHost(name);
    remote.answer = (argv) => {
      const command = argv.join(' ');
      if (command === 'cibadmin --query') {
        const nodes = `<node id="1" uname="n1"/>${inCib ? '<node id="3" uname="n3"/>' : ''}`;
        return { stdout: `<cib><configuration><nodes>${nodes}</nodes></configuration><status/></cib>` };
      }
      if (command === 'crm_node --list') {
        return { stdout: `1 n1 member\n2 n2 member\n${remembering.has(name) ? '3 n3 lost\n' : ''}` };
      }
      if (command === 'crm_node --force --remove n3') {
        inCib = false;
        // In reality, each host also forgets the node on request of the other. Here, only its own request
        // counts.
        if (requests++ >= lost) remembering.delete(name);
        return {};
      }
      return undefined;
    };
    return { name, hostId: name, remote };
  });
  const removals = (node: string) =>
    nodes.find(({ name }) => name === node)?.remote.commands.filter((one) => one.includes('--remove')).length;
  return { nodes, remembering, removals };
}

describe('forgetting a node', () => {
  it('is requested on every remaining host', async () => {
    const { nodes, remembering } = setUp(0);
    expect(await execute(forgetNodeSteps(nodes, 'n3'), context)).toMatchObject({ done: 2 });
    expect([...remembering]).toEqual([]);
  });

  it('succeeds only once the controllers have forgotten it, even if the CIB has', async () => {
    const { nodes, remembering, removals } = setUp(2);
    await execute(forgetNodeSteps(nodes, 'n3'), context);
    expect([...remembering]).toEqual([]);
    expect([removals('n1'), removals('n2')]).toEqual([2, 2]);
  });

  it('does nothing if no host remembers the node', async () => {
    const { nodes, remembering, removals } = setUp(0, false);
    remembering.clear();
    expect(await execute(forgetNodeSteps(nodes, 'n3'), context)).toMatchObject({ unchanged: 2 });
    expect(removals('n1')).toBe(0);
  });

  it('does not confuse hosts whose names begin alike', async () => {
    const { nodes, removals } = setUp(0, false);
    await execute(forgetNodeSteps(nodes, 'n'), context);
    expect(removals('n1')).toBe(0);
  });
});

it('forgets what was stored about a node, and nothing about others', async () => {
  const remote = new ScriptedHost('n1');
  const gone = ['maintenance-n3', 'drill-n3', 'alarm-n3', 'disk-n3.17', 'disk-n3.18'];
  const kept = [
    'maintenance-n30',
    'maintenance-n1',
    'disk-n30.17',
    'disk-n3.lan.17',
    'disk-n3.4.17',
    'policy-3',
  ];
  let ids = [...gone, ...kept].map((name) => `minime-document-${name}`);
  remote.answer = ([command, what, ...args]) => {
    if (command !== 'cibadmin') return undefined;
    const sets = ids.map((id) => `<cluster_property_set id="${id}"/>`).join('');
    if (what === '--query') return { stdout: `<cib><crm_config>${sets}</crm_config></cib>` };
    const xpath = args.at(-1) ?? '';
    const [, prefix = ''] = /starts-with\(@id,'([^']+)'\)/.exec(xpath) ?? [];
    const isFollowedByDigits = xpath.includes(
      `translate(substring-after(@id,'${prefix}'),'0123456789','')=''`,
    );
    const isNote = (id: string): boolean =>
      id.startsWith(prefix) && (!isFollowedByDigits || /^\d*$/.test(id.slice(prefix.length)));
    ids = ids.filter((id) => !xpath.includes(`@id='${id}'`) && !isNote(id));
    return {};
  };
  const steps = [forgetDocumentsStep({ name: 'n1', hostId: 'n1', remote }, 'n3')];
  expect(await execute(steps, context)).toMatchObject({ done: 1 });
  expect(ids).toEqual(kept.map((name) => `minime-document-${name}`));
  expect(await execute(steps, context)).toMatchObject({ unchanged: 1 });
});
