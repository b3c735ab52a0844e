import { Agent, request } from 'node:http';
import type { Duplex } from 'node:stream';
import { MinimeError } from '../../../../../contract/errors.ts';
import { limits, shownLimit } from '../../../../../contract/limits.ts';
import { timeLimit } from '../../../../../util/timeLimit.ts';
import { garbled, tooSlow, unreachable } from '../../wire/failures.ts';
import { openTcp, pinnedTls } from '../../wire/pinnedTls.ts';

export interface Endpoint {
  /** For messages. */
  service: string;
  address: string;
  port: number;
  certificate: string;
}

export interface HttpAnswer {
  status: number;
  body: string;
  cookie: string | undefined;
}

/** Posts to `/sdk`, over connections that stay open. */
export class Https {
  readonly #endpoint: Endpoint;
  readonly #agent = new Agent({ keepAlive: true, maxFreeSockets: 2, maxSockets: 16 });

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint;
    const { service, address, port, certificate } = endpoint;
    // The agent gets a connection only after its certificate was compared.
    const createConnection = (_: unknown, handOver: (error: unknown, socket?: Duplex) => void): void =>
      void openTcp(address, port, service)
        .then((socket) => pinnedTls(socket, certificate, service))
        .then((socket) => handOver(null, socket), handOver);
    Object.assign(this.#agent, { createConnection });
  }

  /** `mayRepeat`: if the host had closed a connection that was kept open, it is sent again on another. */
  post(
    body: string,
    options: { cookie: string | undefined; timeoutMs: number; mayRepeat: boolean },
  ): Promise<HttpAnswer> {
    const { service, address, port } = this.#endpoint;
    const { cookie, timeoutMs, mayRepeat } = options;
    const headers = {
      'Content-Type': 'text/xml; charset=utf-8',
      SOAPAction: '"urn:vim25/6.7"',
      ...(cookie === undefined ? {} : { Cookie: cookie }),
    };
    return new Promise((resolve, reject) => {
      const sent = request({
        agent: this.#agent,
        host: address,
        port,
        path: '/sdk',
        method: 'POST',
        headers,
      });
      let mayBeStale = mayRepeat;
      const fail = (error: Error): void => {
        mayBeStale = false;
        limit.cancel();
        reject(error instanceof MinimeError ? error : unreachable(service, error.message));
        sent.destroy();
      };
      const limit = timeLimit(timeoutMs, () => fail(tooSlow(service, timeoutMs)));
      sent.on('error', (error: NodeJS.ErrnoException) => {
        if (error.code?.startsWith('HPE_') === true) return fail(garbled(service, 'It is not HTTP.'));
        if (!mayBeStale || !sent.reusedSocket) return fail(error);
        limit.cancel();
        resolve(this.post(body, options));
      });
      sent.once('response', (answer) => {
        mayBeStale = false;
        const chunks: Buffer[] = [];
        let size = 0;
        answer.on('data', (chunk: Buffer) => {
          size += chunk.length;
          if (size <= limits.vmwareAnswer.value) chunks.push(chunk);
          else fail(garbled(service, `It is larger than ${shownLimit(limits.vmwareAnswer)}.`));
        });
        answer.on('error', fail);
        answer.once('end', () => {
          limit.cancel();
          const status = answer.statusCode ?? 0;
          // The proxy in front of hostd says so while hostd does not run.
          if (status === 503)
            return reject(unreachable(service, 'Its management agent (hostd) does not run.'));
          const cookies = answer.headers['set-cookie'] ?? [];
          const given = cookies.find((one) => one.startsWith('vmware_soap_session='))?.split(';')[0];
          resolve({ status, body: Buffer.concat(chunks).toString(), cookie: given });
        });
      });
      sent.end(body);
    });
  }

  close(): void {
    this.#agent.destroy();
  }
}
