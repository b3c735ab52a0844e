import { type Actions, perVm } from './action.ts';

export const guestFaults: Actions = {
  'guest-hangs': {
    weight: ({ scene }) => (scene.traits.has('agents') ? 14 / 2 ** scene.damage : 0),
    choices: perVm((vm, { hangs }) => [hangs.hostsWhereItCanHang(vm)]),
    run: (judge, [name, host = '']) => judge.hangs.begin(judge.vm(name), host),
  },
};
