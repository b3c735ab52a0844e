import { randomBytes } from 'node:crypto';
import { spaced } from '../storage/descriptor.ts';
import type { Vm } from '../vms/vm.ts';

const tickets = new Map<string, Vm>();

export function issueTicket(vm: Vm): string {
  const id = spaced(`52${randomBytes(15).toString('hex')}`);
  tickets.set(id, vm);
  return id;
}

/** A ticket serves one connection. */
export function redeemTicket(id: string): Vm | undefined {
  const vm = tickets.get(id);
  tickets.delete(id);
  return vm;
}
