import type { Mutation } from '../mutation.ts';

/** These changes report that all is well although it is not. */
export const allIsWell: Mutation[] = [
  {
    name: 'untrue-run-again',
    promise: 'The end of an alarm says that its VMs run only if they do.',
    file: 'src/host/kvm/recovery/round/allClear.ts',
    from: 'off.size === 0',
    to: 'true',
    caughtBy: {
      file: 'test/scenarios/allClear.test.ts',
      name: 'after web was reported as down > neither does one who restores it without a start',
    },
  },
  {
    name: 'untold-on-esxi',
    promise: 'The admins hear of a VM that has crashed on an unprotected ESXi host.',
    file: 'src/host/vmware/stoppedVms.ts',
    from: 'stopped.length === 0',
    to: 'true',
    caughtBy: { sequence: 'esxi; 70s vm-crashes web e1', rule: 'down-in-silence' },
  },
  {
    name: 'untold-on-single-host',
    promise: 'A single host tells of the VMs that a power cut has left off, also if it then grows.',
    file: 'src/host/agent/vmsLeftOff.ts',
    from: 'const { missed } = saved;',
    to: 'const missed = isAlone(await host.config()) ? saved.missed : [];',
    caughtBy: { sequence: 'single; 1s reset n1; 70s grow n2 n3', rule: 'down-in-silence' },
  },
  {
    name: 'well-vault-stopped',
    promise: 'The watcher reports a vault that gets no copies.',
    file: 'src/vault/watch.ts',
    from: 'stopped.length > 0 || vms.length === 0',
    to: 'false',
    caughtBy: {
      file: 'src/host/backup/targets/vault/vault.test.ts',
      name: 'a watcher without keys sees copies stop, locks end, and objects being touched',
    },
  },
  {
    name: 'well-vault-touched',
    promise: 'The watcher reports objects that were overwritten or hidden.',
    file: 'src/vault/watch.ts',
    from: 'touched > 0',
    to: 'false',
    caughtBy: {
      file: 'src/host/backup/targets/vault/vault.test.ts',
      name: 'a watcher without keys sees copies stop, locks end, and objects being touched',
    },
  },
  {
    name: 'well-check',
    promise: 'vmcl check says OK only without problems.',
    file: 'src/host/api/monitoring/pluginOutput.ts',
    from: 'all.length === 0',
    to: 'true',
    caughtBy: {
      file: 'src/host/api/cli/monitoring.test.ts',
      name: 'vmcl check > exits with 1 and one line: WARNING -  []',
    },
  },
  {
    name: 'well-not-deployed',
    promise: 'vmcl check does not say OK on a host without Minime.',
    file: 'src/host/api/cli/monitoring.ts',
    from: 'is not OK. await configOf(host)',
    to: 'is not OK. undefined',
    caughtBy: {
      file: 'src/host/api/cli/monitoring.test.ts',
      name: 'vmcl check > exits with 3 and one line: UNKNOWN - This host belongs to no cluster []',
    },
  },
  {
    name: 'well-ping',
    promise: 'The ping is withheld while the site has an error.',
    file: 'src/host/agent/routineReports.ts',
    from: 'trouble === undefined',
    to: 'true',
    caughtBy: { file: 'src/host/agent/routineReports.test.ts', name: 'the ping > stops if a VM has crashed' },
  },
  {
    name: 'well-summary',
    promise: 'The daily summary says "no problems" only if the site has none.',
    file: 'src/host/agent/backupSummary.ts',
    from: 'problems === 0',
    to: 'true',
    caughtBy: {
      file: 'src/host/agent/allIsWell.test.ts',
      name: 'the daily summary of good backups still says that the site has a problem',
    },
  },
  {
    name: 'well-summary-silent-host',
    promise: 'The daily summary names hosts that did not report.',
    file: 'src/host/agent/backupSummary.ts',
    from: 'silent > 0',
    to: 'false',
    caughtBy: {
      file: 'src/host/agent/routineReports.test.ts',
      name: 'the summary > is sent once a day, even if another host becomes the first member',
    },
  },
  {
    name: 'well-silent-host',
    promise: 'A host that cannot be asked is a problem.',
    file: 'src/health/judge.ts',
    from: "{ state: 'failed', since: 0, error: report.error }",
    to: "{ state: 'online', since: 0, problems: [] }",
    caughtBy: {
      file: 'src/host/agent/routineReports.test.ts',
      name: 'the ping > stops if a host does not answer',
    },
  },
  {
    name: 'well-without-job',
    promise: 'A VM in no backup job is a problem.',
    file: 'src/health/coverage/vmRisks.ts',
    from: "those('no-job')",
    to: '[]',
    caughtBy: { file: 'test/health/coverage.test.ts', name: 'says warning: new: in no backup job' },
  },
  {
    name: 'well-masthead',
    promise: 'The masthead says "No problems" only of a current state.',
    file: 'src/ui/shell/frame/Masthead.tsx',
    from: 'return isCurrent ?',
    to: 'return true ?',
    caughtBy: {
      file: 'src/ui/shell/App.test.tsx',
      name: 'the console > does not claim that all is well before a host has answered: #/problems',
    },
  },
  {
    name: 'well-problems-screen',
    promise: 'The list of problems says that there are none only of a current state.',
    file: 'src/ui/features/problems/ProblemsScreen.tsx',
    from: 'null : isCurrent ?',
    to: 'null : true ?',
    caughtBy: {
      file: 'src/ui/shell/App.test.tsx',
      name: 'the console > does not claim that all is well before a host has answered: #/problems',
    },
  },
  {
    name: 'well-overview',
    promise: 'The overview does not call all hosts healthy while one has failed.',
    file: 'src/ui/features/overview/ProblemsPanel.tsx',
    from: '= mine.length > 0 ?',
    to: '= false ?',
    caughtBy: {
      file: 'src/ui/features/vms/assurances.test.tsx',
      name: 'the overview calls the hosts healthy not after one has failed',
    },
  },
  {
    name: 'well-in-maintenance',
    promise: 'A VM on a host in maintenance is reported.',
    file: 'src/health/problems/maintenanceProblems.ts',
    from: 'names.length === 0',
    to: 'true',
    caughtBy: {
      file: 'test/scenarios/maintenanceStarts.test.ts',
      name: 'a VM that could not leave is reported, and runs again after a roll-back',
    },
  },
];
