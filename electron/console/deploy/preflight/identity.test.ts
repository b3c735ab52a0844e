import { expect, it } from 'vitest';
import { checkIdentity } from './identity.ts';

const host = (name, hostname) => ({ node: { name }, hostname, machineId: name });

it('refuses a machine whose host name is the node name of another, as after a replacement', () => {
  const successor = host('kvm2', 'new');
  expect(checkIdentity([successor, host('kvm3', 'kvm2.lan')])).toMatchObject([
    { severity: 'error', host: 'kvm3' },
  ]);
  expect(checkIdentity([successor, host('kvm3', 'kvm3.lan')])).toMatchObject([{ severity: 'ok' }]);
});
