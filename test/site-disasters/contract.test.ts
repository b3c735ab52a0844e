import { describe, expect, it } from 'vitest';
import { consoleCalls } from '../../src/contract/console-api/consoleApi.ts';
import { hostCalls } from '../../src/contract/host-api/hostProtocol.ts';
import { actions } from './actions/all.ts';

/** Why calls of hosts are not drawn. */
const exemptOnHosts = {
  'it changes nothing': `hello member.prove member.check status subscribe load.history logbook.read fence.devices manifest.verify
    failover.get drill.rehearse vm.lastScreen vm.needs vm.snapshots vm.targets vm.startTargets backupDisk.list backup.survey
    backup.sshKey backup.points backup.changes backup.screen backup.previewRestore backup.previewImport backup.pools vmware.key
    vmware.testBoard vmware.rehearse copies.preview vm.states`,
  'it works on a VM or a definition of its own':
    'quorumDisk.roundTrip trial.check selfTest.start selfTest.cancel vmware.probe',
  'it only changes what admins are shown':
    'problems.acknowledge problems.accept problems.withdraw notifications.set notifications.test',
  'it touches no VM and no copy of one': `virtualIp.add virtualIp.move virtualIp.remove backup.look backup.trust
    backup.keep updaters.restrain site.setUps vmware.networks vault.set vault.remove vault.disks`,
  'it resets a host that runs no VM, which the fault "reset" draws': 'watchdog.test',
  'the agent does the same every minute': 'backup.due',
  'it chooses among hosts, not among copies; test/scenarios draws policies': 'policy.set',
  'no fault here pauses a VM; test/scenarios resumes an outdated copy': 'vm.resume',

  'embedded hosts have no disks for backups': 'backupDisk.add backupDisk.make backupDisk.remove',
  'sites begin with their ESXi hosts added, and only dead ones are removed; test/scenarios removes living ones':
    'vmware.add',
};

/** Calls of the console that do more than to call a host, and the actions that stand for them. */
const drawnInConsole = {
  'deploy.removeHost': 'remove-host',
  'deploy.addHost': 'add-host',
  'deploy.change': 'remove-host',
  'deploy.run': 'grow',
  'deploy.shrink': 'shrink',
  'host.power': 'shut-down-host',
};

const exemptInConsole = {
  'it changes nothing on a host': `snapshot settings.set embedded.start embedded.remove embedded.act operations.dismiss
    support.save hosts.add hosts.remove hosts.connect hosts.disconnect hosts.loadHistory
    hosts.confirmMembers prompts.answer policy.forecast history.get deploy.facts deploy.fenceAgent deploy.findCables
    deploy.preflight deploy.plan deploy.verify deploy.reviewUpdate deploy.reviewAlone deploy.choices deploy.previewChange
    hosts.glance hosts.places vm.startChoices backups.disks backups.stored backups.logbook
    backups.restoreHost files.open files.list files.download files.close vmware.findWorkstation vmware.dismiss
    vmware.previewImport vault.newSheet vault.watch vault.unwatch`,
  'it makes a call of hosts that has another name':
    'hosts.sync hosts.restrainUpdaters hosts.selfTest drill.run failover.confirmFenced deploy.fenceTest deploy.watchdogTest backups.makeDisk backups.leaveDisk',
  'it installs packages or keys': `deploy.installFenceAgent backups.installFileTools backups.prepareMachine
    backups.leaveMachine`,
  'it comes before Minime has promised anything, or ends all promises': 'deploy.alone deploy.removeCluster',
  'embedded hosts have one release; the suite "update" has two': 'deploy.updateHostProgram',
  'the embedded witness has no packages; the lab updates a real one': 'update.previewWitness update.witness',
  'it cuts a call short, as the loss of its host does': 'operations.cancel',
};

const namesIn = (exempt: Record<string, string>): string[] =>
  Object.values(exempt).flatMap((names) => names.split(/\s+/));

describe('each call of the contract is drawn by an action, or exempted with a reason', () => {
  it('on hosts', () => {
    const drawn = new Set(Object.values(actions).flatMap(({ calls = [] }) => calls));
    expect([...drawn, ...namesIn(exemptOnHosts)].sort()).toEqual(Object.keys(hostCalls).sort());
  });

  it('in the console', () => {
    const own = Object.keys(consoleCalls).filter(
      (name) => !(name.replace('backups.', 'backup.') in hostCalls),
    );
    expect([...Object.keys(drawnInConsole), ...namesIn(exemptInConsole)].sort()).toEqual(own.sort());
    expect(Object.keys(actions)).toEqual(expect.arrayContaining(Object.values(drawnInConsole)));
  });
});
