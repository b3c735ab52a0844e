import { X509Certificate } from 'node:crypto';

/** Throws if one of them is damaged. */
export const certificatesIn = (pem: string): X509Certificate[] =>
  [...pem.matchAll(/-----BEGIN CERTIFICATE-----([^-]*)-----END/g)].map(
    // OpenSSL's own reader would stumble over indented or joined lines.
    ([, base64 = '']) => new X509Certificate(Buffer.from(base64, 'base64')),
  );
