import { createHash } from 'node:crypto';
import { describe, expect, it, vi } from 'vitest';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { compareNames } from '../../../../src/util/words.ts';
import { element } from '../../../../src/util/xml.ts';
import { carryOut } from '../deploy.ts';
import { withNewSecrets } from '../plan/design.ts';
import { PACEMAKER_CIB } from '../plan/engine/engine.ts';
import { prepare } from '../plan/plan.ts';
import { recordPath } from '../record.ts';
import { withConfiguration } from '../testing/site/engineModel.ts';
import { bareMachine, configOf, PACEMAKER, PAUSE, pathsBelow, textOf } from '../testing/site/machine.ts';
import { ModelSite } from '../testing/site/modelSite.ts';
import { specOf } from '../testing/specs.ts';
import { changeCluster, removeHost, reviewChange } from './change.ts';

// What only reads real hardware, networks and package managers is tested in the lab.
vi.mock('../preflight/preflight.ts', () => ({ preflight: async () => [] }));
vi.mock('../verify/verify.ts', () => ({ verify: async () => [] }));
vi.mock('../../../../src/provision/blockDevices.ts', () => ({ blockDevices: async () => [] }));
vi.mock('../facts/hostStorage.ts', () => ({ mountsOf: async () => [] }));
vi.mock('../firewall/firewall.ts', () => ({
  firewallsOf: async () => [],
  migrationPortsOf: async () => ({}),
}));
vi.mock('../plan/packages/packages.ts', () => ({ packageSteps: () => [] }));
vi.mock('../plan/confinement/selinux.ts', () => ({
  hasSelinux: async () => false,
  selinuxRemovalSteps: async () => [],
}));
vi.mock('../plan/confinement/apparmor.ts', () => ({ apparmorRemovalSteps: async () => [] }));
vi.mock('../../../../src/provision/apparmor.ts', () => ({ apparmorFileOf: async () => undefined }));
vi.mock('../plan/packages/packagePlan.ts', async (original) => ({
  ...(await original()),
  planPackages: async () => ({ added: [] }),
}));

const watchdog = { method: 'sbd-watchdog', watchdog: 'none' };
const boards = { method: 'agent', agent: 'fence_ipmilan', shared: {}, perHost: { n1: {}, n2: {}, n3: {} } };
const witnessAt = (machine, console_ = 'a') => ({ hostId: console_ + machine, address: `${machine}.lan` });
const hostOf = (machine, nodeName = machine) => ({
  host: {
    hostId: `a${machine}`,
    nodeName,
    linkAddresses: [1, 2].map((link) => `10.0.${link}.1${machine.at(-1)}`),
  },
});

/** Each console has inventory IDs of its own. It knows a member by its last report, even if it is off now. */
function consoleOf(site, prefix) {
  const claims = site.machines.filter((machine) => configOf(machine) !== undefined);
  const members = new Map(claims.map((machine) => [configOf(machine).nodeName, prefix + machine.id]));
  const findings = [];
  const context = {
    hosts: site.connected(prefix),
    resources: { version: '1', files: [] },
    reporter: { step: () => undefined, finding: (finding) => findings.push(finding) },
    signal: new AbortController().signal,
  };
  const cluster = {
    clusterId: configOf(site.machines[0])?.clusterId,
    members: [...members].map(([nodeName, hostId]) => ({ nodeName, hostId })),
  };
  const preview = async (request) => (await reviewChange(cluster, request, context)).preview;
  const change = async (request) =>
    changeCluster(cluster, request, context, { reviewed: (await preview(request)).id });
  return { cluster, context, findings, preview, change };
}

/** The hosts n1, n2, …, and the spare machines up to n5. The witness is n3. */
async function deployed(hosts, fencing, hasWitness = false) {
  const site = new ModelSite(['n1', 'n2', 'n3', 'n4', 'n5'].map((id) => bareMachine(id)));
  const members = site.machines.slice(0, hosts);
  for (const machine of members) machine.knowsVms = true;
  const spec = specOf(hosts, {
    hosts: members.map(({ id }) => hostOf(id).host),
    ...{ fencing, quorumDisks: { kind: 'copies' }, sharedFolders: [] },
    ...(hasWitness && { witness: witnessAt('n3') }),
  });
  const { context } = consoleOf(site, 'a');
  await carryOut(withNewSecrets(await prepare(spec, context)), context);
  const settings = element('crm_config', {}, [
    element('cluster_property_set', { id: 'minime-document-policy' }),
  ]);
  site.engine.edit(members[0], (cib) => withConfiguration(cib, element('configuration', {}, [settings])));
  return site;
}

const machineOf = (site, name) => site.machines.find(({ id }) => id === name);
const kill = (site, name) => Object.assign(machineOf(site, name), { isOn: false });
const reinstall = (site, name) => Object.assign(machineOf(site, name), bareMachine(name, `new-${name}`));
const sha256 = (text) => createHash('sha256').update(text, 'latin1').digest('hex');

/** These machines are the cluster, with all that it had, and nothing is left of the change. */
function expectCluster(site, { machines, fencing, witness }) {
  expect(site.engine.harms).toEqual([]);
  const running = site.machines.filter(({ isOn, active }) => isOn && active.has(PACEMAKER));
  expect(running.map(({ id }) => id)).toEqual(machines);
  const names = running.map((machine) => configOf(machine).nodeName).toSorted(compareNames);
  for (const machine of running) {
    const { spec, change } = JSON.parse(textOf(machine, recordPath));
    expect([spec.fencing.method, spec.witness?.address]).toEqual([fencing, witness && `${witness}.lan`]);
    expect([change, configOf(machine).unfinishedChange, machine.files.get(PAUSE)]).toEqual([
      undefined,
      undefined,
      undefined,
    ]);
    const cib = textOf(machine, PACEMAKER_CIB);
    expect(cib).toContain('minime-document-policy');
    expect(cib).not.toContain('target-role');
    expect(
      [...cib.matchAll(/<group id="vmcl-(\w+)"/g)].map(([, name]) => name).toSorted(compareNames),
    ).toEqual(names);
    expect(
      [/stonith-watchdog-timeout/, /fence-by-admin/, /fence_ipmilan/].map((sign) => sign.test(cib)),
    ).toEqual(['sbd-watchdog', 'manual', 'agent'].map((method) => method === fencing));
    const { files } = JSON.parse(textOf(machine, hostPaths.manifest));
    expect(files.filter((file) => file.sha256 && file.sha256 !== sha256(textOf(machine, file.path)))).toEqual(
      [],
    );
  }
  for (const machine of site.machines.filter(({ isOn }) => isOn))
    expect([machine.id, machine.active.has('corosync-qnetd.service')]).toEqual([
      machine.id,
      machine.id === witness,
    ]);
}

const changes = [
  {
    name: 'a dead host of three is removed',
    site: [3, watchdog],
    before: (site) => kill(site, 'n3'),
    request: { remove: ['n3'] },
    result: { machines: ['n1', 'n2'], fencing: 'manual' },
  },
  {
    name: 'a host that works is replaced with one of the same name',
    site: [2, watchdog, true],
    request: { remove: ['n2'], add: hostOf('n4', 'n2') },
    result: { machines: ['n1', 'n4'], fencing: 'sbd-watchdog', witness: 'n3' },
    cleaned: 'n2',
  },
  {
    name: 'a reinstalled host replaces itself',
    site: [2, watchdog, true],
    before: (site) => reinstall(site, 'n2'),
    request: { remove: ['n2'], add: hostOf('n2') },
    result: { machines: ['n1', 'n2'], fencing: 'sbd-watchdog', witness: 'n3' },
  },
  {
    name: 'a dead host is replaced with one of another name',
    site: [3, boards],
    before: (site) => kill(site, 'n3'),
    request: { remove: ['n3'], add: hostOf('n4') },
    result: { machines: ['n1', 'n2', 'n4'], fencing: 'agent' },
  },
  {
    name: 'the witness becomes the third host',
    site: [2, watchdog, true],
    request: { add: hostOf('n3') },
    result: { machines: ['n1', 'n2', 'n3'], fencing: 'sbd-watchdog' },
  },
  {
    name: 'a witness is added',
    site: [2, { method: 'manual', insteadOf: { watchdog: 'none' } }],
    request: { witness: witnessAt('n3') },
    result: { machines: ['n1', 'n2'], fencing: 'sbd-watchdog', witness: 'n3' },
  },
  {
    name: 'the witness moves',
    site: [2, watchdog, true],
    request: { witness: witnessAt('n4') },
    result: { machines: ['n1', 'n2'], fencing: 'sbd-watchdog', witness: 'n4' },
  },
  {
    name: 'the witness is removed, and boards fence',
    site: [2, watchdog, true],
    request: { witness: null, fencing: boards },
    result: { machines: ['n1', 'n2'], fencing: 'agent' },
  },
  {
    name: 'a host joins while the engine runs',
    site: [3, watchdog],
    request: { add: hostOf('n4') },
    result: { machines: ['n1', 'n2', 'n3', 'n4'], fencing: 'sbd-watchdog' },
    isLive: true,
  },
  {
    name: 'a host leaves while the engine runs',
    site: [3, boards],
    request: { remove: ['n3'] },
    result: { machines: ['n1', 'n2'], fencing: 'agent' },
    cleaned: 'n3',
    isLive: true,
  },
];

/** Yields a copy of the site for each effect of the change, cut off after that effect. */
async function* cutOff(first, request) {
  for (let effects = 1; ; effects++) {
    const site = new ModelSite(structuredClone(first.machines));
    site.effectsLeft = effects;
    const error = await consoleOf(site, 'a')
      .change(request)
      .catch((thrown) => thrown);
    if (site.effectsLeft > 0 && error !== undefined) throw error;
    if (site.effectsLeft > 0) return;
    site.effectsLeft = Number.POSITIVE_INFINITY;
    yield site;
  }
}

const isReported = (site) => site.machines.some((one) => one.isOn && configOf(one)?.unfinishedChange);
const hasIntent = (site) => site.machines.some((one) => textOf(one, recordPath).includes('"change"'));

describe.each(changes)(
  '$name',
  ({ site: [hosts, ...choices], before, request, result, cleaned, isLive = false }) => {
    const opened = async () => {
      const site = await deployed(hosts, ...choices);
      before?.(site);
      return site;
    };

    it('in one go', async () => {
      const site = await opened();
      const { preview, change } = consoleOf(site, 'a');
      expect((await preview(request)).steps.some((step) => step.includes('is paused'))).toBe(!isLive);
      await change(request);
      expectCluster(site, result);
    });

    it('although it is cut off at any step', { timeout: 300_000 }, async () => {
      let cuts = 0;
      for await (const site of cutOff(await opened(), request)) {
        cuts++;
        // What has begun is reported, and another console finishes it without being told what it was.
        expect(isReported(site) || !hasIntent(site)).toBe(true);
        if (isReported(site)) await consoleOf(site, 'b').change({});
        if (!isResult(site, result)) await consoleOf(site, 'a').change(request);
        expectCluster(site, result);
        expect(cleaned ? pathsBelow(machineOf(site, cleaned), hostPaths.config) : []).toEqual([]);
      }
      expect(cuts).toBeGreaterThan(20);
    });
  },
);

/** False if the change was cut off before it had recorded its intent. */
function isResult(site, { machines, fencing, witness }) {
  const running = site.machines.filter(({ isOn, active }) => isOn && active.has(PACEMAKER));
  const { spec } = JSON.parse(textOf(running[0], recordPath));
  return (
    running.map(({ id }) => id).join() === machines.join() &&
    spec.hosts.length === machines.length &&
    spec.fencing.method === fencing &&
    spec.witness?.address === (witness && `${witness}.lan`)
  );
}

describe('a change that cannot be finished', () => {
  it('goes on with another host, if the new one dies at any step', { timeout: 300_000 }, async () => {
    const first = await deployed(2, watchdog, true);
    kill(first, 'n2');
    for await (const site of cutOff(first, { remove: ['n2'], add: hostOf('n4', 'n2') })) {
      kill(site, 'n4');
      await consoleOf(site, 'a').change({ remove: ['n2'], add: hostOf('n5') });
      expectCluster(site, { machines: ['n1', 'n5'], fencing: 'sbd-watchdog', witness: 'n3' });
    }
  });

  it('goes on without a witness, if the new one dies at any step', { timeout: 300_000 }, async () => {
    for await (const site of cutOff(await deployed(2, { method: 'manual' }), {
      witness: witnessAt('n3'),
      fencing: watchdog,
    })) {
      kill(site, 'n3');
      await consoleOf(site, 'b').change({ witness: null });
      expectCluster(site, { machines: ['n1', 'n2'], fencing: 'manual' });
    }
  });

  it('keeps a deployment and a change without a preview from running', async () => {
    const site = await deployed(3, watchdog);
    const { spec } = JSON.parse(textOf(site.machines[0], recordPath));
    for await (const cut of cutOff(site, { fencing: boards })) {
      if (!cut.machines[0].files.has(PAUSE)) continue;
      const { cluster, context } = consoleOf(cut, 'a');
      const refusal = { info: { remedy: expect.stringContaining('Finish the change') } };
      await expect(
        prepare({ ...spec, hosts: ['n1', 'n2', 'n3'].map((id) => hostOf(id).host) }, context),
      ).rejects.toMatchObject(refusal);
      return await expect(removeHost(cluster, 'n3', context)).rejects.toMatchObject(refusal);
    }
    expect.unreachable();
  });
});

it('removes two dead hosts together, since neither can be removed alone', async () => {
  const site = await deployed(5, watchdog);
  for (const name of ['n4', 'n5']) kill(site, name);
  const { change, findings } = consoleOf(site, 'a');
  await expect(change({ remove: ['n4'] })).rejects.toMatchObject({
    info: { host: 'n5', kind: 'unreachable' },
  });
  await change({ remove: ['n4', 'n5'] });
  expectCluster(site, { machines: ['n1', 'n2', 'n3'], fencing: 'sbd-watchdog' });
  expect(findings.filter(({ id }) => id === 'quorum-disk-kept').map(({ host }) => host)).toEqual([
    'n4',
    'n5',
  ]);
});

it('has a reinstalled host catch up before an ordinary deployment lets it vote', async () => {
  const site = await deployed(2, watchdog, true);
  const { spec } = JSON.parse(textOf(site.machines[0], recordPath));
  reinstall(site, 'n2');
  const { context } = consoleOf(site, 'a');
  const again = { ...spec, hosts: ['n1', 'n2'].map((id) => hostOf(id).host), witness: witnessAt('n3') };
  await carryOut(await prepare(again, context), context);
  expectCluster(site, { machines: ['n1', 'n2'], fencing: 'sbd-watchdog', witness: 'n3' });
});

it('sets a reinstalled witness up again, and does not call it a former one', async () => {
  const site = await deployed(2, watchdog, true);
  reinstall(site, 'n3');
  const { preview, change, findings } = consoleOf(site, 'a');
  const request = { witness: witnessAt('n3') };
  const { steps } = await preview(request);
  expect(steps.filter((step) => step.includes('n3.lan'))).toEqual(['n3.lan is set up as the witness again.']);
  await change(request);
  expect(findings.map(({ id }) => id)).not.toContain('witness-not-cleaned');
  expectCluster(site, { machines: ['n1', 'n2'], fencing: 'sbd-watchdog', witness: 'n3' });
});

it('refuses to take a member that runs for its own successor', async () => {
  const { preview } = consoleOf(await deployed(3, watchdog), 'a');
  await expect(preview({ remove: ['n3'], add: hostOf('n3') })).rejects.toThrow('is n3 itself');
});

describe('a cluster whose witness was set up by release 0.4.1', () => {
  async function deployAgain(isCutOff) {
    const site = await deployed(2, watchdog, true);
    const pair = site.machines.slice(0, 2);
    for (const machine of pair) Object.assign(machine, { dropsVote: true, isCutOff });
    const { spec } = JSON.parse(textOf(pair[0], recordPath));
    const { context } = consoleOf(site, 'a');
    const again = { ...spec, hosts: ['n1', 'n2'].map((id) => hostOf(id).host) };
    const error = await carryOut(await prepare(again, context), context).catch((thrown) => thrown);
    return { error: error?.info?.message, dropsVote: pair.map(({ dropsVote }) => dropsVote) };
  }

  it('keeps the vote of a silent witness once it is deployed again', async () => {
    expect(await deployAgain(false)).toEqual({ error: undefined, dropsVote: [false, false] });
  });

  it('does not take the vote from a host that is alone', async () => {
    expect(await deployAgain(true)).toEqual({
      error: expect.stringContaining('does not see the other host'),
      dropsVote: [true, true],
    });
  });
});
