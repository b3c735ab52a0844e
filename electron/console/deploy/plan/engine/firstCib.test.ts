import { describe, expect, it } from 'vitest';
import { execute } from '../../execute/execute.ts';
import { deployedCluster } from '../../testing/deployedCluster.ts';
import { specOf } from '../../testing/specs.ts';
import { engineSteps } from './engine.ts';

const { signal } = new AbortController();
const context = { signal, reporter: { step: () => undefined, finding: () => undefined } };
const folder = '/var/lib/pacemaker/cib';

/** The files of Pacemaker with which the engine of a host starts. `cib`: what is there before. */
async function startsWith(cib: string, running: string | null = null): Promise<string> {
  const { design, hosts } = deployedCluster(specOf(2));
  const [remote] = hosts;
  const [host] = design.hosts;
  if (remote === undefined || host === undefined) throw new Error('the cluster has hosts');
  const { files } = remote;
  let isUp = running !== null;
  if (cib !== '') files.set(`${folder}/cib.xml`, { content: Buffer.from(cib), mode: '0600' });
  files.set(`${folder}/cib.xml.sig`, { content: Buffer.from('a checksum'), mode: '0600' });
  remote.answer = (argv) => {
    const path = argv.at(-1) ?? '';
    if (argv.includes('minime-test')) return { code: files.has(path) ? 0 : 1 };
    if (argv[0] === 'grep') {
      const [pattern = ''] = argv.slice(2);
      return { code: files.get(path)?.content.includes(pattern) === true ? 0 : 1 };
    }
    if (argv.join(' ') === 'systemctl stop pacemaker.service') isUp = false;
    if (argv[1] === 'is-active') return { stdout: isUp ? 'active\n' : 'inactive\n' };
    if (argv[0] === 'find') {
      // Pacemaker writes its files again when it stops.
      if (!isUp) for (const one of files.keys()) if (one.startsWith(folder)) files.delete(one);
      return {};
    }
    const source = files.get(argv.at(-2) ?? '');
    if (argv[0] === 'install' && source !== undefined) files.set(path, source);
    return undefined;
  };
  const existing =
    running === null
      ? { corosyncRunning: false, pacemakerRunning: false, configuredResources: false }
      : { ...host.existing, running: { clusterName: running, addresses: [] }, configuredResources: false };
  const steps = engineSteps(design, { ...host, existing }, signal);
  await execute(
    steps.filter(({ id }) => /cib|example/.test(id)),
    context,
  );
  const left = [...files.keys()].filter((path) => path.startsWith(folder)).length;
  return `${files.get(`${folder}/cib.xml`)?.content.toString()} (${left})`;
}

const named = (name: string) => `<nvpair id="x" name="cluster-name" value="${name}"/>`;

describe('the configuration that Pacemaker starts with', () => {
  it('is a new one on a new host', async () => {
    expect(await startsWith('')).toContain('dc-deadtime');
  });

  it.each([
    ['its own cluster', named('office')],
    ['a cluster with resources, which preflight has judged', `${named('x')}<primitive id="web"/>`],
  ])('is the present one of %s', async (_, cib) => {
    expect(await startsWith(cib)).toContain(cib);
  });

  it.each([
    ['left over', null],
    ['of the example that its package runs', 'debian'],
  ])(
    'is never one %s: with a higher epoch, it would replace that of the whole cluster',
    async (_, running) => {
      const cib = await startsWith(`<cib epoch="300"/>${named('debian')}`, running);
      expect(cib).toContain('epoch="0"');
      // Without the former checksum, which does not match.
      expect(cib).toContain('(1)');
    },
  );
});
