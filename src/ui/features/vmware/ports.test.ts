import { expect, it } from 'vitest';
import { boardForm, readBoard } from './failover/boardForm.ts';
import { readFields } from './hosts/esxiForm.ts';

it.each(['1e3', '0x16', '22.0', '2,2'])('takes %s for no port, and names the limits', (port) => {
  const limits = 'A port is a number from 1 to 65535.';
  expect(readBoard({ ...boardForm(undefined), address: 'bmc1', port }).problems.port).toBe(limits);
  const fields = { name: 'esxi-1', address: 'esxi-1', sshPort: port, apiPort: port, folders: '' };
  expect(readFields(fields, false).problems).toEqual({ sshPort: limits, apiPort: limits });
});
