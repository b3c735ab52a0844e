import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { onTestFinished } from 'vitest';
import { MinimeError } from '../../contract/errors.ts';
import type { CopyEntry, Generation } from '../../contract/vm/copies.ts';
import { parseDomain } from '../adapters/linux/libvirt/definitions/domainXml.ts';
import { dispatchHandlers } from '../api/peers/handlers.ts';
import { useCopiedDisks } from '../store/mirrors/copiedDisks.ts';
import { entryPath, ownRecord } from '../store/register/entryFiles.ts';
import { changeEntry } from '../store/register/register.ts';
import { FakeHost } from './fakeHost.ts';
import { plainSpec } from './fakeHypervisor.ts';

export const web = { uuid: 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa', name: 'web' };
export const otherUuid = 'bbbbbbbb-bbbb-4bbb-8bbb-bbbbbbbbbbbb';

export interface FakeCluster {
  n1: FakeHost;
  n2: FakeHost;
  n3: FakeHost;
  /** The hosts with these names stay members, but no other host can call them. */
  silent: Set<string>;
}

/**
 * Makes three hosts with quorum that answer each other with the real handlers. They run no agent, so a test can put one
 * guard into a state that an earlier guard would otherwise prevent.
 */
export async function fakeCluster(): Promise<FakeCluster> {
  const folder = await mkdtemp(join(tmpdir(), 'minime-cluster-'));
  onTestFinished(() => rm(folder, { recursive: true, force: true, maxRetries: 3 }));
  const names = ['n1', 'n2', 'n3'];
  const fakes = new Map<string, FakeHost>();
  const silent = new Set<string>();
  const add = (nodeName: string): FakeHost => {
    const fake = new FakeHost(join(folder, nodeName));
    const hosts = Object.fromEntries(names.map((name) => [name, [`${name}.invalid`]]));
    fake.config &&= { ...fake.config, nodeName, dispatch: { port: 2222, hosts } };
    fake.disks = [];
    fake.heard = [];
    fake.engine = {
      ...fake.engine,
      engine: 'running',
      quorate: true,
      localNode: nodeName,
      members: names.map((name, index) => ({
        name,
        nodeId: index + 1,
        online: true,
        pacemaker: { state: 'online', dc: index === 0 },
      })),
    };
    fake.host.clock.sleep = (ms, signal) => setTimeout(ms, undefined, { signal });
    fake.host.peers.call = async (to, call, params) => {
      const target = fakes.get(to);
      if (target === undefined || (to !== nodeName && silent.has(to)))
        throw new MinimeError({ kind: 'unreachable', message: `${to} does not answer.` });
      return await dispatchHandlers(target.host, nodeName)[call](params);
    };
    fakes.set(nodeName, fake);
    return fake;
  };
  return { n1: add('n1'), n2: add('n2'), n3: add('n3'), silent };
}

/** Gives a host copied quorum disks, whose working folders it mounts without a kernel. */
export function copyDisksOf(fake: FakeHost): void {
  useCopiedDisks(fake.host, {
    ...fake.host.quorumDisks,
    attach: async (home, folder) => void fake.disks.push({ home, folder, source: folder, readOnly: false }),
    detach: async (home) => {
      fake.disks = fake.disks.filter((disk) => disk.home !== home);
    },
  });
}

export function defineCopy(
  fake: FakeHost,
  copyMark: string,
  state: 'running' | 'paused' | 'shut-off' = 'shut-off',
): void {
  const content = { xml: '<domain/>', tpm: [] };
  fake.vms.set(web.uuid, {
    name: web.name,
    state,
    persistent: true,
    spec: { ...plainSpec, copyMark },
    content,
  });
}

export const stateOn = (fake: FakeHost): string | undefined => fake.vms.get(web.uuid)?.state;

/** Returns the generation that makes the KVM copy with this mark the VM. The mark is also its ID. */
export const generationOf = (mark: string, host: string): Generation => ({
  id: mark,
  copy: { id: `kvm:${mark}`, host },
  at: 1,
  cause: 'restore',
});

/** Changes the entry of web in the record of copies. */
export const record = ({ host }: FakeHost, fields: Partial<CopyEntry>): Promise<CopyEntry> =>
  changeEntry(host, web, (entry) => ({ ...entry, ...fields }));

/** Damages this host's file of web in the record of copies, and drops what the host has cached of it. */
export async function damageEntry({ host }: FakeHost): Promise<void> {
  await writeFile(await entryPath(host, web.uuid), '{');
  await ownRecord(host, { fresh: true });
}

export function defineWithDisks(fake: FakeHost, uuid: string, files: readonly string[]): void {
  const disks = files.map(
    (file, index) =>
      `<disk type='file' device='disk'><source file='${file}'/><target dev='vd${'abcd'[index]}'/></disk>`,
  );
  const xml = `<domain type='kvm'><name>vm</name><uuid>${uuid}</uuid><memory>65536</memory><devices>${disks.join('')}</devices></domain>`;
  fake.vms.set(uuid, {
    name: uuid,
    state: 'shut-off',
    persistent: true,
    spec: parseDomain(xml),
    content: { xml, tpm: [] },
  });
}
