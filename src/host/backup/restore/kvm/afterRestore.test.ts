import { mkdir } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { plainImages } from '../../../../embedded/backup/plainImages.ts';
import {
  defineCopy,
  defineWithDisks,
  fakeCluster,
  otherUuid,
  stateOn,
  web,
} from '../../../testing/fakeCluster.ts';
import { makeRepository } from '../../targets/repository/folder/place.ts';
import { finishRestore } from './finishRestore.ts';
import { unshared } from './unshared.ts';

it('a disk that another VM has is not listed as left over', async () => {
  const { n1 } = await fakeCluster();
  const files = ['/vms/web.img', '/vms/common.img'];
  defineWithDisks(n1, web.uuid, files);
  defineWithDisks(n1, otherUuid, ['/vms/common.img']);
  expect(await unshared(n1.host, web.uuid, files)).toEqual(['/vms/web.img']);
});

it('a VM that could not read its restore point for a moment is resumed', async () => {
  const { n1 } = await fakeCluster();
  const { host } = n1;
  const images = plainImages((path) => path);
  const repository = host.paths.state;
  await mkdir(repository, { recursive: true });
  await makeRepository(images, repository, true);
  defineCopy(n1, 'restored', 'paused');
  Object.assign(n1.vms.get(web.uuid) ?? {}, { pause: { reason: 'io-error' } });
  host.clock.sleep = async () => undefined;
  const options = { signal: new AbortController().signal, onProgress: () => undefined };
  await finishRestore({ host, images }, { repository, vm: web.uuid }, options);
  expect(stateOn(n1)).toBe('running');
});
