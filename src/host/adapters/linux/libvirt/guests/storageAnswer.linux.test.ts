import { constants } from 'node:os';
import { expect, it } from 'vitest';
import { MinimeError } from '../../../../../contract/errors.ts';
import { runner } from '../../../../backup/testing/sampleRepository.ts';
import type { VmDisk } from '../../../../ports/hypervisor.ts';
import { storageAnswer } from './storageAnswer.ts';

const disk = (path: string): VmDisk => ({ device: 'disk', source: { kind: 'file', path } }) as VmDisk;

it('takes a file that can be read for an answer, and a missing one for none', async () => {
  expect(await storageAnswer(runner, [disk(process.execPath), disk(import.meta.filename)])).toBe('answers');
  expect(await storageAnswer(runner, [disk(process.execPath), disk('/nowhere')])).toBe('unknown');
});

it('takes a read that fails or does not return for a stall', async () => {
  const fails = async () => ({ code: constants.errno.EIO, stdout: '', stderr: '' });
  const hangs = () => Promise.reject(new MinimeError({ kind: 'timeout', message: 'perl does not end.' }));
  for (const run of [fails, hangs]) expect(await storageAnswer({ run }, [disk('/nfs/db')])).toBe('stalls');
});
