import { text } from 'node:stream/consumers';
import { pino } from 'pino';
import { z } from 'zod';
import { toErrorInfo } from '../../../src/contract/errors.ts';
import { LibvirtTrials } from '../../../src/host/adapters/linux/libvirt/trial/trials.ts';
import { Virsh } from '../../../src/host/adapters/linux/libvirt/virsh.ts';
import { ChildRunner } from '../../../src/host/adapters/linux/runner/childRunner.ts';
import { startInOpenVirsh } from '../../../src/host/adapters/linux/runner/openVirsh.ts';
import { linuxHost } from '../../../src/host/linuxHost.ts';
import { isSameFile } from '../../../src/host/protection/portability/sameFile.ts';

/**
 * Runs on a host of the lab. Tries the domains from standard input, and prints the result and the duration in
 * milliseconds of each. `home`: the host with whose files those of the disks are compared.
 */
const { domains, home } = z
  .object({ domains: z.array(z.string()), home: z.string().optional() })
  .parse(JSON.parse(await text(process.stdin)));
// As the agent does.
const runner = new ChildRunner(startInOpenVirsh({}));
const trials = new LibvirtTrials(runner, new Virsh(runner), '/run/minime');
const host = linuxHost('0', pino({ base: null }, pino.destination(2)), runner);
const origin = {
  ...{ host: home ?? 'n1', addresses: [] },
  ...(home === undefined ? {} : { hasSameFile: (path: string) => isSameFile(host, home, path) }),
};
const results: object[] = [];
for (const xml of domains) {
  const began = performance.now();
  const result = await trials
    .run({ xml, tpm: [] }, origin)
    .catch((error: unknown) => ({ error: toErrorInfo(error).message }));
  results.push({ ...result, ms: Math.round(performance.now() - began) });
}
// Connections to other hosts stay open.
process.stdout.write(`${JSON.stringify(results)}\n`, () => process.exit(0));
