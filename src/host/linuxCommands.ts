// All of `vmcl` that backups do not need.
export { runVmcl } from './api/cli/run.ts';
export { addScreenCommand } from './api/cli/screenCommand.ts';
export { addSelfTestCommand } from './api/cli/selfTestCommand.ts';
export { carryCables } from './linux/heartbeats/cables.ts';
