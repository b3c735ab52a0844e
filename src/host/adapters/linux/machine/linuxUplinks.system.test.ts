import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, it, onTestFinished } from 'vitest';
import { runner } from '../../../backup/testing/sampleRepository.ts';
import { LinuxUplinks } from './linuxUplinks.ts';

it('follows the carrier of the uplink of a bridge in the kernel', async () => {
  const script = 'mount -t sysfs sysfs /sys && echo ready && read -r end';
  const space = spawn('unshare', ['--net', '--mount', 'sh', '-c', script]);
  onTestFinished(() => void space.stdin.end());
  await once(space.stdout, 'data');
  const ip = (command: string) =>
    runner.must(['nsenter', `--net=/proc/${space.pid}/ns/net`, 'ip', ...command.split(' ')]);
  const uplinks = new LinuxUplinks(runner, {
    devices: `/proc/${space.pid}/root/sys/class/net`,
    networks: '',
  });

  await ip('link add name br0 up type bridge');
  expect(await uplinks.deadCards('bridge br0')).toBeUndefined();
  await ip('link add name uplink type veth peer name port');
  await ip('link set dev uplink master br0 up');
  expect(await uplinks.deadCards('bridge br0')).toEqual(['uplink']);
  await ip('link set dev port up');
  expect(await uplinks.deadCards('bridge br0')).toBeUndefined();
});
