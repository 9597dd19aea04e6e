import { X509Certificate, createPublicKey, createSecretKey, type KeyObject } from 'node:crypto';
import type { JSONWebKeySet, JWTVerifyGetKey } from 'jose';
import { bearerOf, unauthorised, type Authenticate } from './authenticator.js';

export interface JwtOptions {
  /** A public key or a certificate in PEM, a JSON Web Key Set as text, the URL of one, or a shared secret of at least 32 characters. */
  readonly key: string | URL;
  /** The claims `iss` and `aud` that a token must have. Without them, tokens for any other service of the issuer would work here. */
  readonly issuer: string;
  readonly audience: string;
}

type Jose = typeof import('jose');

const MIN_SECRET_CHARS = 32;
/** The token is not at fault: the keys could not be fetched. */
const OUTAGES: readonly unknown[] = ['ERR_JOSE_GENERIC', 'ERR_JWKS_TIMEOUT', 'ERR_JWKS_INVALID'];

/**
 * An `authenticate` for JSON Web Tokens in the header `Authorization`. A token needs `sub` and `exp`. The identity has its claims, and
 * `sub` as `id`.
 * @throws TypeError for invalid options
 */
export function jwt({ key, issuer, audience }: JwtOptions): Authenticate {
  if (!issuer || !audience) throw new TypeError('verifying JWTs needs an issuer and an audience');
  const keysWith = keysOf(key);
  const options = { issuer, audience, requiredClaims: ['sub', 'exp'] };
  let keys: JWTVerifyGetKey | undefined;
  return async (request) => {
    const token = bearerOf(request);
    if (token === undefined) return undefined;
    // Only programs that verify JWTs load the library.
    const jose = await import('jose');
    const find = (keys ??= keysWith(jose));
    let isOutage = false;
    const noting: JWTVerifyGetKey = async (...args) => {
      try {
        return await find(...args);
      } catch (error) {
        isOutage = !(error instanceof jose.errors.JOSEError) || OUTAGES.includes(error.code);
        throw error;
      }
    };
    const { payload } = await jose.jwtVerify(token, noting, options).catch((error: unknown) => {
      if (isOutage) throw error;
      throw refusal(
        error instanceof jose.errors.JOSEError ? error.message : 'its algorithm does not fit the key',
      );
    });
    // Without the claims that differ in each token, a user's tabs share their live queries.
    const { exp, iat: _, nbf: __, jti: ___, ...claims } = payload;
    if (typeof payload.sub !== 'string' || payload.sub === '') throw refusal('"sub" is no string');
    return { ...claims, id: payload.sub, expires: exp! * 1000 };
  };
}

function refusal(why: string): Error {
  return Object.assign(unauthorised(`the token is not known, or is an invalid JWT: ${why}`), {
    statusCode: 401,
  });
}

/** Whatever looks like a public key must never count as a secret, with which anybody could sign. @throws TypeError */
function keysOf(key: string | URL): (jose: Jose) => JWTVerifyGetKey {
  const text = String(key ?? '').trim();
  try {
    if (/^https?:\/\//i.test(text)) {
      const url = new URL(text);
      if (url.protocol === 'http:' && !/^(127(\.\d+){3}|\[::1\]|localhost)$/.test(url.hostname))
        throw new Error('the URL of a key set needs https');
      return (jose) => jose.createRemoteJWKSet(url);
    }
    if (/^[{[]/.test(text)) {
      const set = JSON.parse(text) as JSONWebKeySet;
      if (!Array.isArray(set.keys) || set.keys.length === 0) throw new Error('a key set has a list "keys"');
      for (const each of set.keys) createPublicKey({ key: each as never, format: 'jwk' });
      return (jose) => jose.createLocalJWKSet(set);
    }
    const fixed = text.includes('-----') ? publicKeyOf(text) : secretOf(text);
    return () => () => fixed;
  } catch (cause) {
    const why = cause instanceof SyntaxError ? 'it is not JSON' : (cause as Error).message;
    throw new TypeError(`the key for JWTs is unusable: ${why}`, { cause });
  }
}

function publicKeyOf(pem: string): KeyObject {
  return pem.includes('BEGIN CERTIFICATE') ? new X509Certificate(pem).publicKey : createPublicKey(pem);
}

function secretOf(text: string): KeyObject {
  if (text.length < MIN_SECRET_CHARS || /[^!-~]/.test(text))
    throw new Error(`a secret has at least ${MIN_SECRET_CHARS} printable ASCII characters, and no blanks`);
  if (isBarePublicKey(text)) throw new Error('a public key needs the BEGIN and END lines of PEM');
  return createSecretKey(Buffer.from(text));
}

/** Some identity providers show their key so. */
function isBarePublicKey(text: string): boolean {
  const der = Buffer.from(text, 'base64');
  const readers = [
    () => createPublicKey({ key: der, format: 'der', type: 'spki' }),
    () => new X509Certificate(der),
  ];
  return readers.some((read) => {
    try {
      read();
      return true;
    } catch {
      return false;
    }
  });
}
