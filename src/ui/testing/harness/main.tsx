import { reported } from '../fixtures/logbook.ts';
import * as power from '../fixtures/power.ts';
import { afterIntrusion, withVaults } from '../fixtures/vaults.ts';
import '@patternfly/react-core/dist/styles/base.css';
import { StrictMode } from 'react';
import { createRoot } from 'react-dom/client';
import type { Snapshot } from '../../../contract/console-api/consoleApi.ts';
import { App } from '../../shell/App.tsx';
import { createConsoleClient } from '../../store/consoleClient.ts';
import { atWork, restarted } from '../fixtures/atWork.ts';
import * as backups from '../fixtures/backups.ts';
import { twoLeft, withSpareHost } from '../fixtures/changes.ts';
import { backedUpHostDown, outdatedCopies } from '../fixtures/copies.ts';
import * as embedded from '../fixtures/embedded.ts';
import * as failovers from '../fixtures/failovers.ts';
import { deadGuests } from '../fixtures/guests.ts';
import * as largeClusters from '../fixtures/largeClusters.ts';
import { editedElsewhere, policySection } from '../fixtures/policy.ts';
import { deadDisk, onLocalDisks } from '../fixtures/replicas.ts';
import * as scenarios from '../fixtures/scenarios.ts';
import { selfTested } from '../fixtures/selfTests.ts';
import * as updates from '../fixtures/updates.ts';
import * as vmware from '../fixtures/vmware.ts';
import { ScriptedBridge } from '../scriptedBridge.ts';
import { scriptedHandlers } from './handlers.ts';
import { withLongNames } from './longNames.ts';
import { moveToNow } from './moveToNow.ts';
import { playStreams } from './streams.ts';
// Must follow the components' own styles, which it adjusts.
import '../../shell/app.css';

const known: Record<string, () => Snapshot> = {
  healthy: scenarios.healthy,
  atWork,
  shortUps: () => power.shortUps(),
  paused: power.paused,
  resumeRefused: power.resumeRefused,
  siteStopping: power.siteStopping,
  lastOfThree: () => power.lastOfThree(),
  updating: updates.updating,
  updated: updates.updated,
  updateStopped: updates.updateStopped,
  singleHost: updates.singleHost,
  withWitness: updates.withWitness,
  withUnattendedUpgrades: updates.withUnattendedUpgrades,
  restarted,
  outdatedCopies,
  deadDisk,
  onLocalDisks,
  deadGuests,
  backedUpHostDown,
  hostDown: scenarios.hostDown,
  selfTested,
  hostToReplace: () => withSpareHost(scenarios.hostDown()),
  twoLeft,
  softdog: scenarios.softdog,
  watchdogsOnly: scenarios.watchdogsOnly,
  unconfirmed: scenarios.unconfirmed,
  storageFull: scenarios.storageFull,
  vmsDown: failovers.vmsDown,
  silentHost: failovers.silentHost,
  backedUp: backups.backedUp,
  afterLoss: backups.afterLoss,
  reported,
  backedUpToDisk: backups.backedUpToDisk,
  backupsFail: backups.backupsFail,
  withVaults,
  afterIntrusion,
  troubled: scenarios.troubled,
  withRisks: scenarios.withRisks,
  bare: scenarios.bare,
  empty: scenarios.empty,
  prompting: scenarios.prompting,
  large: largeClusters.large,
  prioritized: scenarios.prioritized,
  recovered: failovers.recovered,
  takingOver: failovers.takingOver,
  unfenced: failovers.unfenced,
  waitingForLocks: failovers.waitingForLocks,
  cutOff: failovers.cutOff,
  failedOver: failovers.failedOver,
  severalClusters: failovers.severalClusters,
  acknowledged: failovers.acknowledged,
  embedded: embedded.embedded,
  embeddedStarting: embedded.embeddedStarting,
  embeddedFailed: embedded.embeddedFailed,
  seventyTwoHosts: largeClusters.seventyTwoHosts,
  hundreds: largeClusters.hundreds,
  thousands: largeClusters.thousands,
  vmware: vmware.vmware,
  vmwareProtected: vmware.vmwareProtected,
  esxiFailed: () => vmware.esxiFailed(),
  vmwareTroubled: vmware.vmwareTroubled,
  vmwareThousands: vmware.vmwareThousands,
  esxiFound: vmware.esxiFound,
  workstationFound: vmware.workstationFound,
};

const query = new URLSearchParams(window.location.search);
const scenario = known[query.get('scenario') ?? 'healthy'] ?? scenarios.healthy;
const named = query.has('long') ? withLongNames(scenario()) : scenario();
const snapshot = moveToNow(named);
const theme = query.get('theme');
if (theme === 'dark' || theme === 'light') snapshot.settings.theme = theme;

const bridge = new ScriptedBridge(snapshot, scriptedHandlers(snapshot, query.get('fail')));
bridge.streamPlayer = playStreams(bridge);
/** Applies a policy as another admin's console would: `window.otherAdmin()`. */
function otherAdmin(): void {
  const data = policySection(editedElsewhere(), { editedAt: Date.now(), editedBy: 'ben on desk-7' });
  for (const { entry } of snapshot.hosts)
    bridge.emit('host.section', { hostId: entry.id, section: 'policy', at: Date.now(), data });
}
/** Simulates a backup that has been running for a while: `window.backUpForAWhile()`. */
function backUpForAWhile(): void {
  for (const { at, hostId, data } of backups.ratesOverTime(snapshot))
    bridge.emit('host.section', { hostId, section: 'backups', at, data });
}
Object.assign(window, { scripted: bridge, otherAdmin, backUpForAWhile });
const root = document.getElementById('root');
if (root !== null) {
  createRoot(root).render(
    <StrictMode>
      <App client={createConsoleClient(bridge)} />
    </StrictMode>,
  );
}
