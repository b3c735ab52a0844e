import { Command } from 'commander';
import { toErrorInfo } from '../../src/contract/errors.ts';
import { agentBench } from './agent.ts';
import { backupBench } from './backup/backup.ts';
import { vaultBench } from './backup/vault.ts';
import { consoleBench } from './console/console.ts';
import { deployBench } from './deploy.ts';
import { dragBench } from './drag.ts';
import { failoverBench } from './failover/failover.ts';
import { latencyBench } from './latency.ts';
import { runPlannerBench } from './planner/planner.ts';
import { replicaBench } from './replica.ts';
import { startBench } from './start.ts';
import { syncBench } from './sync.ts';
import { trialBench } from './trial.ts';
import { vmwareBench } from './vmware.ts';
import { vmwareFailoverBench } from './vmwareFailover.ts';
import { yearBench } from './year/year.ts';

/** Runs a benchmark. The last line of output is the result as JSON. Benchmarks never pass or fail. */
const benches: Record<string, () => Promise<object>> = {
  agent: agentBench,
  backup: backupBench,
  console: consoleBench,
  deploy: deployBench,
  drag: dragBench,
  failover: failoverBench,
  latency: latencyBench,
  planner: runPlannerBench,
  replica: replicaBench,
  start: startBench,
  sync: syncBench,
  trial: trialBench,
  vault: vaultBench,
  vmware: vmwareBench,
  'vmware-failover': vmwareFailoverBench,
  year: yearBench,
};

const command = new Command('npm run bench --').argument('<name>', Object.keys(benches).join(', ')).parse();
const bench = benches[command.args[0] ?? ''];
if (bench === undefined)
  command.error(`There is no such bench. Choose one of: ${Object.keys(benches).join(', ')}.`);
else {
  try {
    console.log(JSON.stringify(await bench()));
  } catch (thrown) {
    const error = toErrorInfo(thrown);
    console.error(
      [error.message, error.cause, error.details].filter((line) => line !== undefined).join('\n'),
    );
    process.exitCode = 1;
  }
}
