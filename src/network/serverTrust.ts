import { X509Certificate } from 'node:crypto';
import { type ConnectionOptions, checkServerIdentity, type TLSSocket } from 'node:tls';
import { MinimeError } from '../contract/errors.ts';
import { certificatesIn } from './certificates.ts';

interface Trust {
  /** They let every handshake succeed: Node cannot trust a single certificate without its CA. */
  options: ConnectionOptions;
  /** Must be asked after the handshake, before a message or a secret is sent. `name` begins a sentence. */
  objection(socket: TLSSocket, name: string): MinimeError | undefined;
}

/** Trusts a server that shows the pasted certificate, or a valid one of the pasted CA. Without any, the public CAs decide. */
export function serverTrust(host: string, pem = ''): Trust {
  const pasted = certificatesIn(pem);
  const ca = pasted.length === 0 ? undefined : pasted.map((one) => one.toString());
  return {
    options: { ca, rejectUnauthorized: false },
    objection(socket, name) {
      if (socket.authorized || isVouchedFor(socket, host, pasted)) return undefined;
      const code = String(socket.authorizationError);
      const [why, remedy] = faults[code] ?? (ca === undefined ? unknownCa : notPasted);
      return new MinimeError({
        kind: 'unreachable',
        message: `${name} is not trusted.`,
        cause: `${why} (${code}).`,
        remedy,
      });
    },
  };
}

function isVouchedFor(socket: TLSSocket, host: string, pasted: readonly X509Certificate[]): boolean {
  const peer = socket.getPeerCertificate();
  if (!Buffer.isBuffer(peer.raw)) return false;
  if (pasted.some(({ raw }) => raw.equals(peer.raw))) return true;
  // Node accepts only a root as a CA, but most companies issue with one below it.
  const shown = new X509Certificate(peer.raw);
  return (
    isCurrent(shown) &&
    checkServerIdentity(host, peer) === undefined &&
    pasted.some((one) => one.ca && isCurrent(one) && shown.checkIssued(one) && shown.verify(one.publicKey))
  );
}

const isCurrent = ({ validFrom, validTo }: X509Certificate): boolean =>
  Date.parse(validFrom) <= Date.now() && Date.now() <= Date.parse(validTo);

type Fault = readonly [why: string, remedy: string];

const faults: Readonly<Record<string, Fault>> = {
  CERT_HAS_EXPIRED: ['Its certificate has expired', "Renew it, or correct this host's clock."],
  CERT_NOT_YET_VALID: ['Its certificate is not valid yet', "Check this host's clock."],
  ERR_TLS_CERT_ALTNAME_INVALID: [
    'Its certificate is for another name',
    "Use the name that is in it, or paste the server's own certificate under Certificate.",
  ],
};
const unknownCa: Fault = [
  'No public CA vouches for its certificate',
  'Paste it, or that of your CA, under Certificate.',
];
const notPasted: Fault = [
  'It shows neither the pasted certificate nor a valid one of that CA',
  'If its certificate was renewed, paste the new one. If a public CA signed it, clear the field Certificate.',
];
