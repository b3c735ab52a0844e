import type { Readable } from 'node:stream';
import { createMessageConnection, StreamMessageReader } from 'vscode-jsonrpc/node';
import type { Login } from '../../../contract/host-api/adminCall.ts';
import { hostCallEffects } from '../../../contract/host-api/callEffects.ts';
import {
  HOST_PROTOCOL,
  type HostCallName,
  type HostCallParams,
  type HostCallResult,
  hostCalls,
  SERVE_PREAMBLE,
} from '../../../contract/host-api/hostProtocol.ts';
import { limits } from '../../../contract/limits.ts';
import { beginDrill } from '../../actions/drill/begin.ts';
import { confirmFence } from '../../actions/drill/confirmOff.ts';
import { fenceTest } from '../../actions/drill/fenceTest.ts';
import { rehearse } from '../../actions/drill/rehearse.ts';
import { watchdogTest } from '../../actions/drill/watchdogTest.ts';
import { beginMaintenance, bringVmsHome, endMaintenance } from '../../actions/migration/calls.ts';
import { pause } from '../../actions/pause/pause.ts';
import { resume } from '../../actions/pause/resume.ts';
import { startSelfTest } from '../../actions/self-test/calls.ts';
import { stopSite } from '../../actions/shutdown/stopSite.ts';
import {
  beginUpdate,
  cancelUpdate,
  continueUpdate,
  mustNotBeOutForUpdate,
} from '../../actions/update/calls.ts';
import { previewUpdate } from '../../actions/update/preview.ts';
import { changeSnapshot } from '../../actions/vms/changeSnapshot.ts';
import { migrateVm } from '../../actions/vms/migrate.ts';
import { powerVms } from '../../actions/vms/power.ts';
import { readNeeds } from '../../actions/vms/readNeeds.ts';
import { discardOldDisks, startReplica } from '../../actions/vms/replicaActions.ts';
import { offerStart, startVmOn } from '../../actions/vms/startOn.ts';
import { readStartStates } from '../../actions/vms/startStates.ts';
import { stopCopy } from '../../actions/vms/stopCopy.ts';
import { migrationTargets } from '../../actions/vms/targets.ts';
import { verifyManifest } from '../../adapters/linux/machine/verify.ts';
import { devicePools } from '../../backup/restore/kvm/volumes/placeDisks.ts';
import {
  addBackupDisk,
  listBackupDisks,
  makeBackupDisk,
  removeBackupDisk,
} from '../../backup/schedule/clusterDisks.ts';
import { noteDeletedPoints } from '../../backup/schedule/deletedPoints.ts';
import { askForBackup, mustBeTaken } from '../../backup/schedule/requests.ts';
import { setBackupSettings } from '../../backup/schedule/settings.ts';
import { forgetVault, setUpVault, spareDisks } from '../../backup/schedule/vaultSetUp.ts';
import { getRecord } from '../../cluster/history/store.ts';
import { loadHistory } from '../../cluster/load/loadLog.ts';
import { sendTest } from '../../cluster/notify/send.ts';
import { setNotifications } from '../../cluster/notify/settings.ts';
import { acknowledge, withdrawAcknowledgement } from '../../cluster/policy/acknowledged.ts';
import { keepingHungRules } from '../../cluster/policy/hungRules.ts';
import { policyOf, readPolicy, setPolicy } from '../../cluster/policy/policy.ts';
import { setUps } from '../../cluster/policy/ups.ts';
import { readLastScreen } from '../../cluster/run-files/guestWatch.ts';
import { askToCancel } from '../../cluster/run-files/selfTest.ts';
import { addVirtualIp, moveVirtualIp, removeVirtualIp } from '../../cluster/virtual-ips/virtualIps.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { roundTrip } from '../../protection/sync/roundTrip.ts';
import { sync } from '../../protection/sync/sync.ts';
import { checkTrial } from '../../protection/trials/check.ts';
import { changeReplicaSettings } from '../../replicas/changeSettings.ts';
import { readPages } from '../../store/logbook/pages.ts';
import { boundedConnection } from '../../util/boundedConnection.ts';
import { WholeMessageWriter } from '../../util/wholeMessageWriter.ts';
import { acceptLoss } from '../../vmware/acceptLoss.ts';
import { actOnVmware } from '../../vmware/actions.ts';
import { addVmwareHost, askForProbe, removeVmwareHost, setNetworks, vmwareKey } from '../../vmware/admin.ts';
import {
  beginEsxiDrill,
  chooseKvm,
  confirmOff,
  decideDown,
  planStop,
  protect,
  rehearseEsxi,
  testBoard,
} from '../../vmware/failover/admin.ts';
import { giveMoveCommand } from '../../vmware/moves/commands.ts';
import { decideCopy, previewCopyDecision } from '../copy-actions/decideCopy.ts';
import { decideVmAnywhere } from '../decideVm.ts';
import { loginHere } from '../logChange.ts';
import { type Handler, logIfUnsent, registerCall } from '../register.ts';
import { restrainUpdaters } from '../sections/unattendedUpgrades.ts';
import { checkMembership, proveMembership } from './membership.ts';
import type { SectionChange } from './monitor.ts';
import { readOnlyHandler } from './readCalls.ts';
import { resumeVms } from './resumeVms.ts';
import { SharedSections } from './sharedSections.ts';

type Handlers = {
  [K in HostCallName]: Handler<HostCallParams<K>, HostCallResult<K>>;
};

interface ServeOptions {
  sections?: SharedSections;
  /** True for an account that must not change anything. It is not trusted like root either. */
  isReadOnly?: boolean;
  /** Whose SSH connection it is. By default, that of this process. */
  login?: Login;
}

/** What answers each call of one console. `push` gets the changes that it subscribes to. */
export function consoleHandlers(
  host: Host,
  sections: SharedSections,
  push: (change: SectionChange) => void,
): Handlers {
  return {
    // Answers consoles of any version, so that they know which of the two programs is older.
    hello: async () => ({
      protocol: HOST_PROTOCOL,
      version: host.version,
      host: await nodeNameOf(host),
    }),
    'member.prove': ({ nonce }) => proveMembership(host, nonce),
    'member.check': (params) => checkMembership(host, params),
    status: () => sections.read(),
    subscribe: () => sections.follow(push),
    'logbook.read': (range) => readPages(host, range),
    'load.history': async ({ span, vm }) => ({ samples: await loadHistory(host, span, vm) }),
    sync: () => sync(host),
    'quorumDisk.roundTrip': () => roundTrip(host),
    'trial.check': (_params, { signal }) => checkTrial(host, signal),
    'selfTest.start': (_params, { signal }) => done(startSelfTest(host, signal)),
    'selfTest.cancel': () => done(askToCancel(host, 'it was cancelled')),
    'fence.test': ({ target, by }, context) => fenceTest(host, target, { ...context, by }),
    'watchdog.test': ({ target, by }, context) => watchdogTest(host, target, { ...context, by }),
    'ha.pause': ({ without = [], ...wish }, context) =>
      done(pause(host, { ...wish, reason: 'admin', without }, context)),
    'ha.resume': (request, context) => resume(host, request, context).then(() => ({})),
    'site.stop': (request) => stopSite(host, request),
    'site.setUps': ({ seconds, by }) => done(setUps(host, seconds, by)),
    'updaters.restrain': ({ updaters }) =>
      done(restrainUpdaters(host, updaters).finally(() => sections.refresh('system'))),
    'fence.devices': () => host.engine.fenceDevices(),
    'manifest.verify': async () => verifyManifest(host.paths.manifest, await nodeNameOf(host)),
    'policy.set': async ({ policy, editedBy, changes, knowsHungRules }) => {
      const whole = knowsHungRules ? policy : keepingHungRules(policy, policyOf(await readPolicy(host)));
      return { revision: await setPolicy(host, whole, editedBy, changes) };
    },
    'failover.get': async ({ id }) => ({ record: await getRecord(host.paths, id) }),
    'drill.rehearse': ({ target }) => rehearse(host, target),
    'drill.begin': ({ target, by, expected }, context) =>
      beginDrill(host, target, { ...context, by, expected }),
    'fence.confirm': ({ target, by }) => confirmFence(host, target, by),
    'maintenance.enter': ({ by }) => done(beginMaintenance(host, by)),
    'maintenance.leave': (params) =>
      done(mustNotBeOutForUpdate(host).then(() => endMaintenance(host, params))),
    'failback.start': ({ uuids }) => done(bringVmsHome(host, uuids)),
    'notifications.set': async ({ settings, revision, editedBy }) => ({
      revision: await setNotifications(host, settings, { revision, by: editedBy }),
    }),
    'notifications.test': () => sendTest(host),
    'virtualIp.add': (params) => done(addVirtualIp(host, params)),
    'virtualIp.move': (params) => done(moveVirtualIp(host, params)),
    'virtualIp.remove': (params) => done(removeVirtualIp(host, params)),
    'vm.resume': ({ uuids, by }, { signal }) => done(resumeVms(host, uuids, { by, signal })),
    'vm.power': async (request, { signal }) => ({ results: await powerVms(host, request, signal) }),
    'copies.preview': (decision) => previewCopyDecision(host, decision),
    'copies.decide': (decision) => done(decideCopy(host, decision)),
    'copies.stop': (request) => done(stopCopy(host, request)),
    'replica.set': (change) => done(changeReplicaSettings(host, change, change.by)),
    'vm.states': (asked) => readStartStates(host, asked),
    'replica.start': async (request) =>
      (await acceptLoss(host, request)) ?? (await startReplica(host, request)),
    'replica.discard': ({ uuid, by }) => done(discardOldDisks(host, uuid, by)),
    'vm.lastScreen': ({ uuid }) => readLastScreen(host, uuid),
    'vm.needs': async ({ uuid }) => ({ needs: await readNeeds(host, uuid) }),
    'vm.snapshots': async ({ uuid }) => ({
      snapshots: await host.hypervisor.snapshots.list(uuid),
      trackedIn: await (await host.bitmaps?.())?.placesOf(uuid),
    }),
    'vm.changeSnapshot': (request) => done(changeSnapshot(host, request)),
    'vm.targets': async ({ uuids }) => ({ targets: await migrationTargets(host, uuids) }),
    'vm.migrate': (request, context) => done(migrateVm(host, request, context)),
    'vm.decide': async ({ uuids, what, by }) => {
      for (const uuid of uuids) await decideVmAnywhere(host, uuid, what, by);
      return {};
    },
    'vm.startTargets': ({ uuid }) => offerStart(host, uuid),
    'vm.startOn': (request, context) => done(startVmOn(host, request, context)),
    'problems.acknowledge': ({ problems, by }) => done(acknowledge(host, problems, by)),
    'problems.accept': ({ problems, by }) => done(acknowledge(host, problems, by)),
    'problems.withdraw': ({ problems }) => done(withdrawAcknowledgement(host, problems)),
    'backupDisk.add': (params) => done(addBackupDisk(host, params)),
    'backupDisk.list': async () => ({ disks: await listBackupDisks(host) }),
    'backupDisk.make': (params) => makeBackupDisk(host, params),
    'backupDisk.remove': (params) => done(removeBackupDisk(host, params)),
    'backup.set': async ({ settings, revision, editedBy }) => ({
      revision: await setBackupSettings(host, settings, { revision, by: editedBy }),
    }),
    'vault.set': ({ job, by = '', ...wanted }, { signal }) =>
      setUpVault(host, wanted, { job, by }, () => host.backupWork.do('set-vault', wanted, { signal })),
    'vault.remove': ({ name, by = '' }) => done(forgetVault(host, name, by)),
    'vault.disks': async () => ({ disks: await spareDisks(host) }),
    'backup.due': () => done(host.agent.lookAtBackups()),
    'backup.look': (params, { signal }) => host.backupWork.do('look', params, { signal }),
    'backup.survey': (params, { signal }) => host.backupWork.do('survey', params, { signal }),
    'backup.trust': (params, { signal }) => host.backupWork.do('trust', params, { signal }),
    'backup.sshKey': (params, { signal }) => host.backupWork.do('ssh-key', params, { signal }),
    'backup.ask': async ({ request, by = '' }) => {
      const id = await askForBackup(host, request, by);
      const mayWait = request.kind !== 'restore' && request.kind !== 'import';
      await (mayWait ? host.agent.lookAtBackups() : mustBeTaken(host, id, request.vm.name));
      return { id };
    },
    'backup.cancel': ({ id }) => done(host.agent.cancelBackupTask(id)),
    'backup.points': (params, { signal }) => host.backupWork.do('points', params, { signal }),
    'backup.changes': (params, { signal }) => host.backupWork.do('changes', params, { signal }),
    'backup.screen': (params, { signal }) => host.backupWork.do('screen', params, { signal }),
    'backup.previewRestore': (params, { signal }) =>
      host.backupWork.do('preview-restore', params, { signal }),
    'backup.pools': async () => ({ pools: await devicePools(host) }),
    'backup.previewImport': (params, { signal }) => host.backupWork.do('preview-import', params, { signal }),
    'backup.keep': (params, { signal }) => host.backupWork.do('keep', params, { signal }),
    'backup.delete': async ({ by, ...params }, { signal }) => {
      const { name = params.vm } = await host.backupWork.do('delete', params, { signal });
      await noteDeletedPoints(host, params.folder, [{ vm: name, point: params.point }], by);
      return {};
    },
    'moves.cancel': () => done(host.agent.cancelMoves()),
    'update.preview': (wish) => previewUpdate(host, wish),
    'update.begin': async (order) => ({ run: await beginUpdate(host, order) }),
    'update.continue': async (about) => ({ run: await continueUpdate(host, about) }),
    'update.cancel': async (about) => ({ run: await cancelUpdate(host, about) }),
    'vmware.key': async () => ({ line: await vmwareKey(host) }),
    'vmware.add': (params) => done(addVmwareHost(host, params)),
    'vmware.remove': (params) => done(removeVmwareHost(host, params)),
    'vmware.probe': ({ name }) => done(askForProbe(host, name)),
    'vmware.networks': (params) => done(setNetworks(host, params)),
    'vmware.act': async (params) => ({ results: await actOnVmware(host, params) }),
    'vmware.protect': (params) => done(protect(host, params)),
    'vmware.testBoard': async (params) => ({ power: await testBoard(host, params) }),
    'vmware.toKvm': (params) => done(chooseKvm(host, params)),
    'vmware.confirmOff': (params) => done(confirmOff(host, params)),
    'vmware.planStop': (params) => done(planStop(host, params)),
    'vmware.decide': (params) => done(decideDown(host, params)),
    'vmware.rehearse': ({ target }) => rehearseEsxi(host, target),
    'vmware.drill': (params, { signal }) => beginEsxiDrill(host, params, signal),
    'vmware.move': ({ order, by }) => done(giveMoveCommand(host, order, by)),
  };
}

/** Serves a console on a pair of streams until the input ends. */
export async function serve(
  host: Host,
  input: Readable,
  output: NodeJS.WritableStream,
  { sections = new SharedSections(host), isReadOnly = false, login }: ServeOptions = {},
): Promise<void> {
  const connection = isReadOnly
    ? boundedConnection(input, output, {
        maximum: limits.readOnlyMessages.value,
        mostUnread: limits.readOnlyUnread.value,
      })
    : createMessageConnection(new StreamMessageReader(input), new WholeMessageWriter(output));
  let open = true;
  const push = (change: SectionChange): void => {
    if (open) logIfUnsent(host, connection.sendNotification('section', change));
  };
  const handlers = consoleHandlers(host, sections, push);
  const caller = login ?? (() => loginHere(host));
  for (const name of Object.keys(handlers) as HostCallName[]) {
    // Each handler takes the parameters that the schema of its own call produces.
    const handler = handlers[name] as Handler<unknown, unknown>;
    const allowed = isReadOnly ? readOnlyHandler(host, name, handler) : handler;
    // A read-only account changes nothing, and must not be able to flood the log.
    const effect = isReadOnly ? 'reads' : hostCallEffects[name];
    registerCall(connection, host, {
      name,
      schema: hostCalls[name].params,
      effect,
      handler: allowed,
      caller,
    });
  }
  const closed = new Promise<void>((resolve) => connection.onClose(resolve)).then(() => {
    open = false;
  });
  connection.onError(([error]) => host.log.error({ error }, 'lost the stream to the console'));
  output.write(`${SERVE_PREAMBLE}\n`);
  connection.listen();
  await closed;
  await sections.leave(push);
  connection.dispose();
}

const done = (work: Promise<void>): Promise<Record<string, never>> => work.then(() => ({}));
