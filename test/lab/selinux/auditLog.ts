import assert from 'node:assert/strict';
import type { Machine } from '../machines/machine.ts';

/** auditd writes in order: once this mark is in the log, all that came before it is too. */
const read = (mark: string): string => `set -e
auditctl -m ${mark}
until grep -q ${mark} /var/log/audit/audit.log; do sleep 0.1; done
getenforce
cat /var/log/audit/audit.log`;

/** Judges with none of the product's code, and counts the denials of every program. */
export class AuditLog {
  readonly #machine: Machine;
  #seen = 0;

  constructor(machine: Machine) {
    this.#machine = machine;
  }

  /** Those since the last call, from "avc:" on. Throws if SELinux was switched to permissive at any time. */
  async newDenials(): Promise<string[]> {
    const [mode, ...all] = (await this.#machine.shell(read(`after-${this.#seen}-lines`))).split('\n');
    const lines = all.slice(this.#seen);
    this.#seen = all.length;
    assert.equal(mode, 'Enforcing');
    assert.deepEqual(
      lines.filter((line) => / enforcing=0| permissive=1/.test(line)),
      [],
    );
    return lines.flatMap(
      (line) => /avc: denied.*permissive=0|SELINUX_ERR.*/.exec(line.replace(/ +/g, ' '))?.[0] ?? [],
    );
  }
}
