import { existsSync } from 'node:fs';
import { hostPaths } from '../contract/hostPaths.ts';
import { ChildRunner } from './adapters/linux/runner/childRunner.ts';
import { startThroughLauncher } from './adapters/linux/runner/launcher.ts';
import { startInOpenVirsh } from './adapters/linux/runner/openVirsh.ts';
import { startAsChild } from './adapters/linux/runner/startTool.ts';

export const isAgent = process.argv[2] === 'agent';
export const isBackupRun = /^backup (run |work (back-up|replicate))/.test(process.argv.slice(2).join(' '));

// On a host without perl, they start their tools themselves.
const hasLauncher = (isAgent || isBackupRun) && existsSync('/usr/bin/perl') && existsSync(hostPaths.launcher);

/**
 * Starts the tools of this process. A backup asks libvirt a dozen things, one after the other: its virsh starts now, while
 * the rest of the program loads. The agent also starts VMs, several at a time, and looks after all others meanwhile.
 */
export const runner = new ChildRunner(
  startInOpenVirsh({
    start: hasLauncher ? startThroughLauncher(hostPaths.launcher) : startAsChild,
    most: isAgent ? 8 : process.argv[4] === 'replicate' ? 3 : 1,
    isUrgent: isBackupRun,
  }),
);
