// All of `vmcl` that backups do not need.

export { carryCables } from './adapters/linux/heartbeats/cables.ts';
export { runVmcl } from './api/cli/run.ts';
export { addScreenCommand } from './api/cli/screenCommand.ts';
export { addSelfTestCommand } from './api/cli/selfTestCommand.ts';
