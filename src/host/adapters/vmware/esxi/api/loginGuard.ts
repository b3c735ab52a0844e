import { MinimeError } from '../../../../../contract/errors.ts';
import type { Runner } from '../../../../ports/runner.ts';
import { writeUntilReboot } from '../../../../util/atomicFile.ts';
import { rm } from '../../../../util/files.ts';
import { readIfExists } from '../../../../util/filesIfThere.ts';
import { withFileLock } from '../../../linux/runner/fileLock.ts';
import { addAgain, failure, tooSlow } from '../../wire/failures.ts';
import { isFault } from './soap.ts';

const waitS = 100;

/**
 * Five wrong passwords lock an account. So the processes of this machine log in one at a time, and the first that is
 * refused leaves a mark, which stops all others.
 */
export class LoginGuard {
  readonly #runner: Runner;
  readonly #path: string;
  readonly #service: string;

  /** `path`: of the files for this account, without their endings. */
  constructor(runner: Runner, path: string, service: string) {
    this.#runner = runner;
    this.#path = path;
    this.#service = service;
  }

  async attempt<T>(logIn: () => Promise<T>): Promise<T> {
    await this.#mustNotBeMarked();
    return await this.#alone(async () => {
      await this.#mustNotBeMarked();
      try {
        return await logIn();
      } catch (error) {
        if (!isFault(error, 'InvalidLogin')) throw error;
        await writeUntilReboot(`${this.#path}.refused`, '');
        throw this.#refusal();
      }
    });
  }

  /** Waits for a login that still tries the old password. */
  renewed(): Promise<void> {
    return this.#alone(() => rm(`${this.#path}.refused`, { force: true }));
  }

  async #alone<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await withFileLock(this.#runner, `${this.#path}.lock`, waitS, work);
    } catch (error) {
      // To our callers, `busy` means that a VM is locked.
      throw error instanceof MinimeError && error.kind === 'busy'
        ? tooSlow(this.#service, waitS * 1000)
        : error;
    }
  }

  async #mustNotBeMarked(): Promise<void> {
    if ((await readIfExists(`${this.#path}.refused`)) !== undefined) throw this.#refusal();
  }

  #refusal(): MinimeError {
    return failure(
      'auth-failed',
      `${this.#service} has refused the password of Minime's account.`,
      addAgain,
      'The account was changed, removed or locked. Minime does not try again, since that would lock it.',
    );
  }
}
