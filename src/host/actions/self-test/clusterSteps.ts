import { randomUUID } from 'node:crypto';
import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { VmAbilities } from '../../../contract/host-api/selfTest.ts';
import { judgeHeartbeats } from '../../../provision/heartbeats.ts';
import { movedDiskOfTest } from '../../adapters/linux/self-test/linuxSelfTests.ts';
import { blockBytes, hashBytes, hashOf } from '../../backup/images/blocks.ts';
import { linuxPlatform } from '../../backup/worker/platform.ts';
import { showProgress } from '../../cluster/run-files/selfTest.ts';
import { startOnKvm } from '../../copies/gate.ts';
import { configOf } from '../../host.ts';
import { overlayOf } from '../../replicas/localDisks.ts';
import type { TestContext } from './context.ts';
import { defineGuest, makeGuestWrite, untilWritten } from './runningGuest.ts';
import { failed, type Step, skipped } from './steps.ts';
import { guestDisk, guestXml, writesAt } from './tinyGuest.ts';

/** By then, a service that was restarting is back, and a host that has died is no member any more. */
const settleMs = 15_000;
const calling = { timeoutMs: 60_000 };

export function clusterSteps(context: TestContext): Step[] {
  const twice = (work: (context: TestContext) => Promise<void>) => () =>
    work(context).catch(async (error: unknown) => {
      if (toErrorInfo(error).kind === 'busy') throw error;
      await context.host.clock.sleep(settleMs, context.signal);
      await work(context);
    });
  return [
    { step: 'migration', needs: 'start', run: twice(migrate) },
    { step: 'replica-move', needs: 'migration', run: twice(moveWithDisk) },
    { step: 'heartbeats', run: twice(listen) },
  ];
}

/** The other members, beginning with the next by name: if all hosts test themselves, each receives one VM. */
async function othersOf({ host, self }: TestContext): Promise<string[]> {
  const names = (await host.engine.state()).members
    .flatMap(({ name, online }) => (online ? name : []))
    .sort();
  const others = [...names.filter((name) => name > self), ...names.filter((name) => name < self)];
  if (others.length === 0) throw skipped('No other host is in the cluster now.');
  return others;
}

async function findTarget(
  context: TestContext,
  step: 'migration' | 'replica-move',
): Promise<{ to: string; there: VmAbilities }> {
  const { host, signal } = context;
  for (const to of await othersOf(context)) {
    await showProgress(host, { step, to });
    try {
      const call = step === 'migration' ? 'selfTest.expect' : 'selfTest.expectDisk';
      return { to, there: await host.peers.call(to, call, {}, { ...calling, signal }) };
    } catch (error) {
      const info = toErrorInfo(error);
      if (info.kind !== 'busy' && info.kind !== 'unsupported')
        throw new MinimeError({ ...info, message: `${to} cannot take the test VM: ${info.message}` });
    }
  }
  throw skipped('The other hosts are busy, or have an older host program.');
}

async function commonXml(
  { vm, abilities }: TestContext,
  { to, there }: { to: string; there: VmAbilities },
  disk?: string,
): Promise<string> {
  const xml = guestXml(vm, [await abilities(), there], disk);
  if (xml !== undefined) return xml;
  throw failed(
    `${to} has no machine type in common with this host.`,
    'Install the same distribution and QEMU on all hosts.',
  );
}

/** The VM has no disk, so nothing is left on shared storage. Trials check who reaches the disks of real VMs. */
async function migrate(context: TestContext): Promise<void> {
  const { host, vm, tests, signal } = context;
  const { to, there } = await findTarget(context, 'migration');
  const xml = await commonXml(context, { to, there });
  await tests.remove(vm);
  await host.hypervisor.define(vm.uuid, { xml, tpm: [] });
  await startOnKvm(host, vm, signal);
  try {
    await host.hypervisor.migrate(vm.uuid, to, { signal });
  } finally {
    // Otherwise the agent there removes it.
    await host.peers.call(to, 'selfTest.remove', {}, calling).catch(() => undefined);
  }
}

/** Takes the steps of a replicated VM's move that AppArmor, SELinux or a firewall can refuse: overlay, copy and merge. */
async function moveWithDisk(context: TestContext): Promise<void> {
  const { host, runner, vm, signal } = context;
  const { to, there } = await findTarget(context, 'replica-move');
  try {
    const platform = linuxPlatform(host, runner);
    const [disk, { before, after }] = [movedDiskOfTest(vm), guestDisk()];
    const xml = await commonXml(context, { to, there }, disk.path);
    await defineGuest(context, platform.images, { xml, path: disk.path, content: before });
    await startOnKvm(host, vm, signal);
    await untilWritten(context, 1);
    await (await platform.replication()).addOverlays(vm.uuid, [disk], '');
    await makeGuestWrite(context);
    const overlays = { mark: randomUUID(), disks: [{ ...disk, overlay: overlayOf(disk.path) }] };
    await host.hypervisor.migrate(vm.uuid, to, { signal, overlays });
    const { hashes } = await host.peers.call(to, 'selfTest.merge', {}, { ...calling, signal });
    const written = hashOf(after.subarray(writesAt.key, writesAt.key + blockBytes));
    if (Buffer.from(hashes, 'base64').indexOf(written) !== (writesAt.key / blockBytes) * hashBytes)
      throw failed(
        `What the test VM wrote during its move is not on its disk on ${to}.`,
        'Do not move replicated VMs. Send the report of the self-test to the developers of Minime.',
      );
  } finally {
    // Otherwise the agent there removes it.
    await host.peers.call(to, 'selfTest.remove', {}, calling).catch(() => undefined);
  }
}

async function listen(context: TestContext): Promise<void> {
  const { host, self } = context;
  const others = await othersOf(context);
  const heartbeats = await host.heartbeats.heard();
  const sharesNothing = (await configOf(host)).sharedFolders?.length === 0 || undefined;
  const problem = judgeHeartbeats(self, { heartbeats, sharesNothing }, [self, ...others]).find(
    ({ severity }) => severity !== 'ok',
  );
  if (problem !== undefined) throw failed(`${problem.title} ${problem.cause ?? ''}`, problem.remedy);
  const { links } = await host.engine.state();
  const unheard = [
    ...links.flatMap(({ link, peers }) =>
      peers.flatMap(({ peer, connected }) => (connected ? [] : { peer, where: `link ${link}` })),
    ),
    ...heartbeats.flatMap(({ host: peer, via, state }) =>
      via === 'serial' && state !== 'beating' ? { peer, where: 'the serial cable' } : [],
    ),
  ].find(({ peer }) => others.includes(peer));
  if (unheard !== undefined)
    throw failed(
      `${self} does not hear ${unheard.peer} on ${unheard.where}.`,
      'Check the cables, switches and firewalls between them.',
    );
}
