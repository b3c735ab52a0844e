import { MinimeError } from '../../../contract/errors.ts';
import {
  DISPATCH_PROTOCOL,
  type DispatchCallName,
  type DispatchCallParams,
  type DispatchCallResult,
} from '../../../contract/host-api/dispatchProtocol.ts';
import { drillContents } from '../../actions/drill/contents.ts';
import {
  checkWatchdogTest,
  concludeWatchdogTest,
  starveWatchdog,
  watchdogPulse,
} from '../../actions/drill/starveWatchdog.ts';
import { moveTo } from '../../actions/migration/calls.ts';
import { homeListedHere } from '../../actions/migration/homeOf.ts';
import { isLeaving } from '../../actions/migration/leaving.ts';
import { noteMoved } from '../../actions/migration/noteMoved.ts';
import { noteMigrated, placedMark, receiveWithReplica } from '../../actions/migration/replicaMove.ts';
import { pauseReport } from '../../actions/pause/report.ts';
import { beginPause, takeStep } from '../../actions/pause/steps.ts';
import { expectTestVm, isTestVmLeaving, testsOf } from '../../actions/self-test/calls.ts';
import { joinSiteStop } from '../../actions/shutdown/stopSite.ts';
import { currentRun, takeNote } from '../../actions/update/calls.ts';
import { previewHost } from '../../actions/update/preview.ts';
import { listDisks } from '../../backup/targets/cluster-disk/prepareDisk.ts';
import { manifestFormat } from '../../backup/targets/repository/points/manifest.ts';
import { sendingLock } from '../../backup/targets/vault/otherHosts.ts';
import { tryLogins } from '../../backup/targets/vault/otherLogins.ts';
import { keepEvents, readJournal } from '../../cluster/history/journal.ts';
import { getRecord, listRecords, storeRecord, versionOf } from '../../cluster/history/store.ts';
import { readBackupStatus } from '../../cluster/run-files/backupStatus.ts';
import { expectVm } from '../../cluster/run-files/expectedVms.ts';
import { keepVmStops } from '../../cluster/run-files/stopTimes.ts';
import { fateSeenHere } from '../../cluster/survey/fates.ts';
import { surveyHost } from '../../cluster/survey/ownSurvey.ts';
import { storePledge } from '../../cluster/survey/pledges.ts';
import { withHost } from '../../cluster/vmware-access/reach.ts';
import { answerSiteStop } from '../../cluster/vmware-access/stopRecord.ts';
import { mustBeReceivable } from '../../copies/gate.ts';
import { copiesSeenHere } from '../../copies/locate.ts';
import { isOrderedHere } from '../../copies/order.ts';
import { isPoweringOn } from '../../copies/poweringOn.ts';
import { forgetVm } from '../../failover/stale-definitions/forgetVm.ts';
import { decideVm, wantedVms } from '../../failover/start/decideVm.ts';
import { expectSnapshots } from '../../failover/start/expectSnapshots.ts';
import { handOver } from '../../failover/start/handOver.ts';
import { noteHomeEarly } from '../../failover/start/noteHome.ts';
import { secured } from '../../failover/start/secured.ts';
import { startVm } from '../../failover/start/startVm.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { testVmOf } from '../../ports/selfTests.ts';
import { mustHaveFilesOf } from '../../protection/portability/sameFile.ts';
import { drillCheck } from '../../protection/trials/drillCheck.ts';
import { vmsToTry, vmToTry } from '../../protection/trials/offer.ts';
import { judgeReplicas, momentNow } from '../../replicas/loss.ts';
import { readReplicasSection } from '../../replicas/status.ts';
import { listKnownPoints, mergeKnownPoints } from '../../store/known-points/recordFiles.ts';
import { keepPage } from '../../store/logbook/copies.ts';
import { storedDiskFile, storeInMirror } from '../../store/mirrors/mirrorFiles.ts';
import { answerList, answerRead, answerWrite } from '../../store/register/entryFiles.ts';
import { endSurvival } from '../../store/survivor.ts';
import { stateOfOrphan } from '../../vmware/acceptLoss.ts';
import { answerKeeperState } from '../../vmware/keeperState.ts';
import { receiveVmLists } from '../../wanted/vmLists.ts';
import { answerCommand } from '../consoles/answerCommand.ts';
import { statusForPeer } from '../healthStatus.ts';
import type { CallContext } from '../register.ts';

type Handlers = {
  [K in DispatchCallName]: (
    params: DispatchCallParams<K>,
    context?: CallContext,
  ) => Promise<DispatchCallResult<K>>;
};

/**
 * The calls that a host answers for the other hosts of its cluster, and for itself. `asker`: the calling
 * host, identified by its key. If a call makes a claim about a third host, and acting on a false claim would
 * lose data, we check with that host first.
 */
export function dispatchHandlers(host: Host, asker: string, withoutAgent?: boolean): Handlers {
  return {
    hello: async ({ protocol }) => {
      // During an update, hosts of two successive versions work together.
      if (Math.abs(protocol - DISPATCH_PROTOCOL) > 1) throw otherProtocol(protocol);
      return { host: await nodeNameOf(host), withoutAgent };
    },
    'admin.call': async ({ call, params, login }, context) => ({
      result: await answerCommand(host, { ...login, peer: asker }, call, params, context),
    }),
    survey: async () => {
      const [own, replicas] = await Promise.all([surveyHost(host), judgeReplicas(host)]);
      return replicas.length === 0 ? own : { ...own, replicas };
    },
    'host.status': ({ sections }) => statusForPeer(host, sections),
    'host.fate': ({ host: other }) => fateSeenHere(host, other),
    'host.vms': async (lists) => {
      await receiveVmLists(host, asker, lists);
      return {};
    },
    'vm.start': (params) => startVm(host, params),
    'vm.ready': async ({ uuid }) => ({ agent: await host.hypervisor.agentAnswers(uuid) }),
    'vm.secured': (vm) => secured(host, vm),
    'vm.expect': async (vm) => {
      await mustBeReceivable(host, vm, asker);
      // libvirt would take any file at the same path for the disk.
      await host.hypervisor.checkDisks(vm.disks ?? []);
      await mustHaveFilesOf(host, asker, vm.disks ?? []);
      await expectVm(host, asker, vm);
      await expectSnapshots(host, asker, vm);
      // The program that answers may end with the answer.
      await noteHomeEarly(host, vm);
      return {};
    },
    'vm.leaving': async ({ uuid }) => ({
      leaving: (await isLeaving(host, uuid, asker)) || (await isTestVmLeaving(host, uuid, asker)),
    }),
    'vm.home': ({ uuid }) => homeListedHere(host, uuid),
    'vm.moved': (vm) => noteMoved(host, vm),
    'vm.moveTo': async (vm) => {
      if (vm.to !== asker) throw forAnother(asker, vm.to);
      return await moveTo(host, vm);
    },
    'vm.forget': (vm) => forgetVm(host, vm),
    'vm.wanted': (vm) => wantedVms(host, vm),
    'vm.decide': (word) => decideVm(host, word),
    'drill.contents': () => drillContents(host),
    'drill.check': (params) => drillCheck(host, params),
    'watchdog.check': () => checkWatchdogTest(host),
    'watchdog.starve': (request) => starveWatchdog(host, request).then(() => ({})),
    'watchdog.pulse': () => watchdogPulse(host),
    'watchdog.conclude': (test) => concludeWatchdogTest(host, test),
    'trial.vms': () => vmsToTry(host),
    'trial.vm': ({ uuid }) => vmToTry(host, uuid),
    'selfTest.expect': () => expectTestVm(host, asker),
    'selfTest.expectDisk': async () => {
      const abilities = await expectTestVm(host, asker);
      await host.backupWork.do('place-test-disk', { from: asker });
      return abilities;
    },
    'selfTest.merge': () => host.backupWork.do('merge-test-disk', { from: asker }),
    'selfTest.remove': async () => {
      await testsOf(host).remove(testVmOf(asker));
      return {};
    },
    'disk.marked': async ({ path, mark }) => ({ marked: await host.machine.hasMark(path, mark) }),
    'disk.locked': async ({ path }) => {
      const [locked, nfs] = await Promise.all([host.machine.isLocked(path), host.machine.nfsAt(path)]);
      return { locked, leaseS: nfs?.leaseS };
    },
    'disk.list': ({ reread }) => listDisks(host, reread),
    'disk.uses': async (device) => ({
      uses: (await host.volumes?.usesOfShared(device, await host.hypervisor.vms())) ?? [],
    }),
    'failover.record': async ({ record }) => {
      await storeRecord(host, record);
      return {};
    },
    'failover.list': async () => ({
      records: (await listRecords(host.paths)).map((record) => ({ id: record.id, ...versionOf(record) })),
    }),
    'failover.get': async ({ id }) => ({ record: await getRecord(host.paths, id) }),
    'events.note': async ({ events }) => {
      await keepEvents(host, events);
      return {};
    },
    'events.list': async () => ({ events: (await readJournal(host)).events }),
    'copies.read': ({ uuid }) => answerRead(host, uuid),
    'copies.list': async ({ digest }) => {
      await endSurvival(host);
      return await answerList(host, digest);
    },
    'copies.write': ({ signed }) => answerWrite(host, signed),
    'copies.find': async ({ uuid }) => ({ copies: await copiesSeenHere(host, uuid) }),
    'copies.working': async ({ uuid }) => ({
      working: await isOrderedHere(host, uuid),
      poweringOn: await isPoweringOn(host, uuid),
    }),
    'vmware.keeperState': async (params) => ({
      ...(await answerKeeperState(host, params)),
      moment: await momentNow(host),
    }),
    'vmware.siteStop': () => answerSiteStop(host),
    'vmware.life': ({ name }) => withHost(host, name, ({ vmware }) => vmware.signsOfLife()),
    'diskCopy.store': (copy) => storeInMirror(host, copy),
    'diskCopy.file': async ({ home, name }) => ({
      file: (await storedDiskFile(host, home, name))?.toString('base64'),
    }),
    'host.pledge': async ({ at, vms, canBeFenced }) => {
      if (canBeFenced && asker !== (await nodeNameOf(host))) await endSurvival(host);
      return { at: await storePledge(host, asker, { at, vms, canBeFenced }) };
    },
    'pause.report': () => pauseReport(host),
    'pause.begin': (wish) => beginPause(host, wish).then(() => ({})),
    'pause.step': ({ step }) => takeStep(host, step).then(() => ({})),
    'site.stop': (request) => joinSiteStop(host, request).then(() => ({})),
    'stopTimes.note': ({ vms }) => keepVmStops(host, vms).then(() => ({})),
    'update.preview': (wish) => previewHost(host, wish),
    'update.run': async () => ({ run: await currentRun(host) }),
    'update.note': async (note) => ({ run: await takeNote(host, asker, note) }),
    'replica.list': () => readReplicasSection(host),
    'replica.receive': (vm) => receiveWithReplica(host, asker, vm).then(() => ({})),
    'replica.handOver': (asked) => handOver(host, asked),
    'replica.ofLostVm': async ({ uuid }) => ({ state: await stateOfOrphan(host, uuid) }),
    'replica.placed': ({ uuid }) => placedMark(host, uuid),
    'replica.migrated': (vm) => noteMigrated(host, asker, vm).then(() => ({})),
    'logbook.keep': (sent) => keepPage(host, asker, sent),
    'points.note': ({ repository, vm }) => mergeKnownPoints(host, repository, [vm]).then(() => ({})),
    'points.list': async ({ repository, after }) => ({ vms: await listKnownPoints(host, repository, after) }),
    'points.formats': async () => ({ manifest: manifestFormat }),
    'vault.sends': async ({ name }) => ({
      sends: await host.exclusively(sendingLock(name), async () => false, 0).catch(() => true),
    }),
    'vault.logins': ({ address }) => tryLogins(host, address),
    'backup.status': async () => {
      const status = await readBackupStatus(host);
      return status === undefined ? {} : { status: { vms: status.vms, repositories: status.repositories } };
    },
  };
}

const forAnother = (asker: string, to: string): MinimeError =>
  new MinimeError({
    kind: 'not-permitted',
    message: `${asker} can have a VM moved to itself only, not to ${to}.`,
  });

const otherProtocol = (theirs: number): MinimeError =>
  new MinimeError({
    kind: 'protocol-mismatch',
    message: 'Two hosts of the cluster have incompatible host programs.',
    cause: `This one speaks protocol ${DISPATCH_PROTOCOL}, the other ${theirs}.`,
    remedy: 'Update the host program of all hosts from the console.',
  });
