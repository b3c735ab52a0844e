import {
  appendFileSync,
  chmodSync,
  copyFileSync,
  cpSync,
  linkSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { describe, expect, it } from 'vitest';
import { dataDiskOf, rollBackDataDisk } from '../../src/embedded/testing/dataDisks.ts';
import { heldReplicas } from '../../src/host/replicas/records.ts';
import {
  failOver,
  imagesOf,
  replicasOf,
  running,
  uuid,
  withReplica,
  writeAndSend,
} from './run/replicatedSite.ts';

const faithfully = { preserveTimestamps: true };
const told = (site) => site.mails.filter((mail) => mail.includes('is not what Minime has written'));

/** What the calls of the kernel can do to a file. `older` is a faithful copy of it from before the last pass. */
const changes = {
  'is deleted': ({ image }) => rmSync(image),
  'loses its folder': ({ image }) => rmSync(dirname(image), { recursive: true }),
  'is renamed': ({ image }) => renameSync(image, `${dirname(image)}-away`),
  'is emptied': ({ image }) => truncateSync(image, 0),
  'is cut short': ({ image }) => truncateSync(image, 8192),
  'is made longer': ({ image }) => appendFileSync(image, Buffer.alloc(65_536, 1)),
  'is written to': ({ image }) => writeFileSync(image, Buffer.alloc(9000), { flag: 'r+' }),
  'is overwritten with an older copy': ({ image, older }) => copyFileSync(older, image),
  'is overwritten with an older copy and its times': ({ image, older }) => cpSync(older, image, faithfully),
  'is exchanged for an older copy': ({ image, older }) => renameSync(older, image),
  'is rolled back with its disk': ({ site }) => rollBackDataDisk(site.cluster, 'n1'),
  'is newer than its record': ({ site, record }) => site.outcome(heldReplicas.write(site.host('n1'), record)),
};

async function afterSecondPass(site) {
  const [image] = imagesOf(site);
  const older = site.cluster.at('/older', 'n1');
  cpSync(image, older, faithfully);
  dataDiskOf(site.cluster, 'n1').takeSnapshot(site.clock.now());
  const record = await site.outcome(heldReplicas.read(site.host('n1'), uuid));
  await writeAndSend(site);
  return { site, image, older, record };
}

describe.each(Object.keys(changes))('an image that %s', (what) => {
  it('is reported and mended, although its VM is idle', () =>
    withReplica(async (site) => {
      const files = await afterSecondPass(site);
      const { size } = statSync(files.image);
      await changes[what](files);
      await site.wait(40);
      expect([told(site).length, statSync(imagesOf(site)[0]).size]).toEqual([1, size]);
      expect(await failOver(site)).toEqual([['n1', [1, 2]]]);
    }));
});

it('a start checks the images itself, and they count again once the right ones are back', () =>
  withReplica(async (site) => {
    const { image, older } = await afterSecondPass(site);
    await site.order('n3', 'vm.power', { uuids: [uuid], action: 'force-off' });
    await failOver(site);
    renameSync(image, `${older}-right`);
    renameSync(older, image);
    const start = () => site.order('n1', 'replica.start', { uuid, acceptedS: 999 });
    await expect(start()).rejects.toThrow('cannot start');
    expect((await replicasOf(site, 'n1')).held[0].obstacle).toContain('was replaced, set back or written to');
    renameSync(`${older}-right`, image);
    await site.wait(15);
    await start();
    expect(running(site)).toEqual([['n1', [1, 2]]]);
  }));

it('an image that is exchanged during a pass gets no stamp', () =>
  withReplica(async (site) => {
    const { image, older } = await afterSecondPass(site);
    site.cluster.host('n1').isSlow = true;
    const sent = async () => (await replicasOf(site, 'n3')).sent[0].sent;
    const before = await sent();
    site.write('web');
    for (let tries = 0; tries < 50 && (await sent()) === before; tries++) await site.wait(2);
    renameSync(older, image);
    site.cluster.host('n1').isSlow = false;
    await site.wait(50);
    expect([told(site).length, await failOver(site)]).toEqual([1, [['n1', [1, 2, 3]]]]);
  }));

it('a new mode, a second name and a faithful copy on another disk raise no doubt', () =>
  withReplica(async (site) => {
    const { image, older } = await afterSecondPass(site);
    chmodSync(image, 0o640);
    linkSync(image, `${older}-link`);
    const time = new Date(Math.round(statSync(image).mtimeMs));
    copyFileSync(image, older);
    utimesSync(older, time, time);
    renameSync(older, image);
    await writeAndSend(site);
    expect([told(site), await failOver(site)]).toEqual([[], [['n1', [1, 2, 3]]]]);
  }));

it.each([
  ['its replica lay there', false],
  ['only /etc/fstab knows of it', true],
])('nothing is written below a mount point whose disk comes late, if %s', (_how, isNew) =>
  withReplica(async (site) => {
    const disk = dataDiskOf(site.cluster, 'n1');
    if (isNew) await site.outcome(heldReplicas.remove(site.host('n1'), uuid));
    disk.isInFstab = isNew;
    disk.setMounted(false);
    await writeAndSend(site);
    const [{ lossS, error }] = (await replicasOf(site, 'n3')).sent;
    expect([lossS, error.message]).toEqual([
      undefined,
      'Nothing is mounted at /var/lib/libvirt/images on n1.',
    ]);
    await site.wait(100);
    expect(site.mails.join()).toContain('would not restart');
    disk.setMounted(true);
    await writeAndSend(site);
    expect([disk.writtenBelow, told(site), await failOver(site)]).toEqual([[], [], [['n1', [1, 2, 3]]]]);
  }),
);

it.each(['read-only', 'dead', 'full'])(
  'a replica on a disk that is %s is named, and goes on afterwards',
  (fault) =>
    withReplica(async (site) => {
      dataDiskOf(site.cluster, 'n1').fault = fault;
      await writeAndSend(site);
      expect((await replicasOf(site, 'n3')).sent[0].error).toMatchObject({
        kind: 'storage',
        message: expect.stringMatching(/^n1\b| on n1\b/),
      });
      dataDiskOf(site.cluster, 'n1').fault = undefined;
      await writeAndSend(site);
      expect([told(site), await failOver(site)]).toEqual([[], [['n1', [1, 2, 3]]]]);
    }),
);

it.each([
  ['right', false],
  ['wrong', true],
])('a replica of release 0.4.1 that is %s is compared once, and only differences travel', (_how, isWrong) =>
  withReplica(async (site) => {
    const { image, older } = await afterSecondPass(site);
    const host = site.host('n1');
    await site.outcome(
      heldReplicas.write(host, { ...(await site.outcome(heldReplicas.read(host, uuid))), stamps: undefined }),
    );
    if (isWrong) copyFileSync(older, image);
    site.cluster.agents.kill(site.cluster.host('n3').boot);
    await site.wait(40);
    expect((await replicasOf(site, 'n3')).sent[0].sent > 0).toBe(isWrong);
    expect(Object.keys((await site.outcome(heldReplicas.read(host, uuid))).stamps)).toHaveLength(1);
    expect(await failOver(site)).toEqual([['n1', [1, 2]]]);
  }),
);

it('a VM whose own disk returns in an older state neither starts from it, nor overwrites its replica', () =>
  withReplica(async (site) => {
    dataDiskOf(site.cluster, 'n3').takeSnapshot(site.clock.now());
    await writeAndSend(site);
    await site.order('n3', 'vm.power', { uuids: [uuid], action: 'force-off' });
    await site.wait(20);
    rollBackDataDisk(site.cluster, 'n3');
    const { results } = await site.order('n3', 'vm.power', { uuids: [uuid], action: 'start' });
    expect(results[0].problem?.cause).toContain('is older than its replica');
    await site.wait(30);
    expect(site.letters.at(-1).text).toContain('is older than its replica');
    await site.order('n1', 'replica.start', { uuid, acceptedS: 999 });
    expect(running(site)).toEqual([['n1', [1, 2]]]);
  }));
