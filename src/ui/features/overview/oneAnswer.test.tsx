// @vitest-environment happy-dom
import { act, cleanup, screen } from '@testing-library/react';
import { afterEach, expect, it } from 'vitest';
import { askAdminAgent } from '../../../contract/cluster/fencingTime.ts';
import { atWork, restarted } from '../../testing/fixtures/atWork.ts';
import { noRoom } from '../../testing/fixtures/plans.ts';
import { policySection } from '../../testing/fixtures/policy.ts';
import { paused } from '../../testing/fixtures/power.ts';
import { vmware, vmwareProtected } from '../../testing/fixtures/vmware.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import { giveHeights } from '../../testing/steps.ts';
import { AllLosses } from '../vms/losses/AllLosses.tsx';
import { VmPage } from '../vms/page/VmPage.tsx';
import { VmsScreen } from '../vms/VmsScreen.tsx';
import { ClusterFacts } from './ClusterFacts.tsx';
import { ReadinessPanel } from './ReadinessPanel.tsx';

afterEach(cleanup);

const changed = (make, change) => () => {
  const snapshot = structuredClone(make());
  change(snapshot);
  return snapshot;
};
const onAllHosts = (change, make = atWork) =>
  changed(make, ({ hosts }) => hosts.forEach(({ sections }) => change(sections)));
const fencing = (values) => onAllHosts(({ cluster }) => Object.assign(cluster.fencing, values));
const inMaintenance = onAllHosts((sections) => {
  sections.policy = policySection(null, { maintenance: { kvm2: { since: 1 }, kvm3: { since: 1 } } });
});
const leftDown = (make, name, cause) =>
  changed(make, ({ readiness }) => {
    for (const { plan } of readiness[0].hosts)
      plan.vms = plan.vms.map((vm) => (vm.name === name ? { ...noRoom(name, 0), cause } : vm));
  });
const withoutKvm1 = onAllHosts(({ cluster }) => {
  cluster.members[0].online = false;
});
const esxiWithLastVote = onAllHosts(({ cluster }) => {
  cluster.members[2].online = false;
}, vmwareProtected);

const fact = (name) => screen.getByText(name, { selector: '.mm-fact-name' }).parentElement;
const toneOf = (status) => /mm-status-(\w+)/.exec(status.className)[1];

/** What each screen says of this VM, and the sums of the Overview. */
async function answers(snapshot, name) {
  giveHeights();
  const uuid = `uuid-${name}`;
  await act(() =>
    renderConsole(
      (cluster) => (
        <>
          <VmPage cluster={cluster} uuid={uuid} />
          <VmsScreen cluster={cluster} />
          <ClusterFacts cluster={cluster} />
          <AllLosses cluster={cluster} />
          <ReadinessPanel cluster={cluster} />
        </>
      ),
      snapshot,
    ),
  );
  const row = screen.getByLabelText(`Select ${name}`).closest('tr');
  const lines = [...document.querySelectorAll('.mm-readiness-line')].map((line) => line.textContent);
  const number = (of, pattern) => Number(pattern.exec(fact(of).textContent)?.[1] ?? 0);
  return {
    besideName: document.querySelector('.mm-screen-title').lastElementChild,
    inList: row.cells[4],
    ifHostDies: fact('Its host dies'),
    ofItsHost: lines.find((line) => line.startsWith(row.querySelector('.mm-col-host').textContent)),
    restarting: number('A host dies', /(\d+) of \d+ running/),
    running: number('A host dies', /\d+ of (\d+) running/),
    notRestarting:
      number('Virtual machines', /(\d+) running unprotected/) + number('Virtual machines', /(\d+) excluded/),
  };
}

it.each([
  ['the next failure would cost quorum', restarted, 'mail', /remaining hosts would lose quorum/, 0],
  ['fencing is switched off', fencing({ enabled: false }), 'mail', /fencing is off/, 0],
  ['no fence method is set', fencing({ method: 'none' }), 'mail', /fencing is off/, 0],
  ['high availability is paused', paused, 'mail', /high availability is paused/, 0],
  ['the other hosts are in maintenance', inMaintenance, 'mail', /is in maintenance/, 11],
  ['its host has left the cluster', withoutKvm1, 'mail', /its host has left the cluster/, 0],
  ['no host has room', leftDown(atWork, 'mail', 'no-host'), 'mail', /no other host could take it/, 15],
  ['its rule leaves it down', leftDown(atWork, 'mail', 'rule'), 'mail', /its rule says/, 15],
  ['failover is off for its ESXi host', vmware, 'crm', /Failover is off for esxi-1/, 8],
  [
    'no ESXi host has room',
    leftDown(vmwareProtected, 'crm', 'no-host'),
    'crm',
    /no other host could take/,
    11,
  ],
])('all screens say that a VM stays down if %s', async (_cause, make, name, reason, restarting) => {
  const said = await answers(make(), name);
  expect(said.ifHostDies.textContent).toMatch(/^Its host diesStays down/);
  for (const place of [said.inList, said.ifHostDies]) {
    expect(place.textContent).toMatch(reason);
    expect(place.querySelector('.mm-status-ok')).toBeNull();
    expect(toneOf(place.querySelector('.mm-status'))).toBe(toneOf(said.besideName));
  }
  expect(said.inList.querySelector('.mm-status').textContent).toBe(said.besideName.textContent);
  expect(said.restarting + said.notRestarting).toBe(said.running);
  expect(said.restarting).toBe(restarting);
  // A pause, and a host without failover, have no line.
  expect(said.ofItsHost ?? 'would stay down').toMatch(/would stay down|left down by rule/);
});

it.each([
  ['nothing is wrong', atWork, 'mail', 'ok'],
  [
    'an admin stands in for fencing',
    fencing({ method: 'agent', agents: [askAdminAgent] }),
    'mail',
    'warning',
  ],
  ['its ESXi host has no vote to lose', esxiWithLastVote, 'phones', 'ok'],
  ['it would go from ESXi to KVM, without a board', vmwareProtected, 'accounting', 'warning'],
])('all screens say that a VM restarts if %s', async (_case, make, name, tone) => {
  const said = await answers(make(), name);
  expect(said.ifHostDies.textContent).toMatch(/^Its host diesRestarts/);
  const statuses = [said.inList, said.ifHostDies].map((place) => place.querySelector('.mm-status'));
  expect([said.besideName, ...statuses].map(toneOf)).toEqual([tone, tone, tone]);
  for (const text of [
    said.besideName.textContent,
    said.ifHostDies.textContent,
    said.inList.textContent,
    said.ofItsHost,
  ])
    expect(text.includes('you confirm')).toBe(tone === 'warning');
  expect(said.restarting).toBeGreaterThan(0);
  expect(said.restarting + said.notRestarting).toBe(said.running);
});
