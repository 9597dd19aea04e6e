import { X509Certificate, createPrivateKey } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { attempt, type Problem } from '@coterie/sdk';
import { isMisdecoded, NOT_TEXT } from '@coterie/sdk/host';
import { hasPassphrase, tidyPem } from '../pem.js';

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g;
const WARNING_MS = 14 * 24 * 3_600_000;
/** Tools renew a short-lived certificate when a third of its lifetime is left, and that must not cause a warning. */
const WARNING_SHARE = 1 / 4;

/** A certificate chain and the private key of its first certificate, both in PEM. */
export interface TlsPair {
  readonly cert: string;
  readonly key: string;
}

/**
 * Checks the contents of `tls_cert_file` and `tls_key_file`. Node.js would accept an empty certificate, and then fail
 * every handshake.
 * @throws Error that names the cause
 */
export function checkedPair(certText: string, keyText: string): TlsPair {
  const [cert, key] = [tidyPem(certText), tidyPem(keyText)];
  const chain = chainIn(cert);
  if (chain.length === 0) throw new Error('it has no certificate in PEM');
  if (hasPassphrase(key))
    throw new Error('the key in tls_key_file has a passphrase: write a copy without it with "openssl pkey"');
  const privateKey = attempt(() => createPrivateKey(key));
  if (privateKey === undefined && isMisdecoded(key)) throw new Error(`tls_key_file ${NOT_TEXT}`);
  if (privateKey === undefined)
    throw new Error('tls_key_file does not have its private key, or any other in PEM');
  const at = chain.findIndex((each) => each.checkPrivateKey(privateKey));
  if (at < 0) throw new Error('tls_key_file does not have its private key');
  if (at > 0)
    throw new Error(
      `the chain is in the wrong order: the server's certificate is number ${at + 1}, and has to be first`,
    );
  createSecureContext({ cert, key });
  return { cert, key };
}

/** Reports the first certificate of the chain that has expired or soon will, or is not valid yet. */
export function expiryProblem({ cert }: TlsPair, now: number): Problem | undefined {
  for (const [at, { validFrom, validTo }] of chainIn(cert).entries()) {
    const [from, to] = [Date.parse(validFrom), Date.parse(validTo)];
    if (now >= from && to - now > Math.min(WARNING_MS, (to - from) * WARNING_SHARE)) continue;
    const [event, time] =
      now < from ? ['is not valid before', from] : [now > to ? 'expired on' : 'expires on', to];
    const which = at === 0 ? 'The TLS certificate' : `Certificate ${at + 1} of the TLS chain`;
    return {
      what: `${which} of the HTTP API ${event} ${new Date(time).toUTCString()}.`,
      hint: 'Clients refuse a certificate that is not valid. Replace the file that tls_cert_file names. The daemon reloads it automatically.',
    };
  }
  return undefined;
}

function chainIn(pem: string): X509Certificate[] {
  return Array.from(pem.matchAll(CERTIFICATE), ([block]) => new X509Certificate(block));
}
