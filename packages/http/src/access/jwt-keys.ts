/* Reads the options `key` and `secret`. A `key` never counts as a secret, because anybody can sign with public text. */
import { X509Certificate, createPublicKey, createSecretKey, type KeyObject } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { attempt } from '@coterie/sdk';
import { decodeText, isMisdecoded, NOT_TEXT } from '@coterie/sdk/host';
import { hasPassphrase, tidyPem } from '../pem.js';

const MIN_SECRET_BYTES = 32;
const PEM_BLOCK = /-----BEGIN ([A-Z\d ]+)-----[^-]*-----END \1-----/g;
const LOOPBACK = /^(127(\.\d+){3}|\[::1\]|localhost)$/;

export interface VerificationKey {
  readonly key: KeyObject;
  /** If a key has these, it verifies only tokens that agree with them. */
  readonly kid?: unknown;
  readonly alg?: unknown;
}

/** Returns the keys, or the URL of a key set. @throws Error with the reason */
export function keysOf(option: string | URL): readonly VerificationKey[] | URL {
  const text = String(option ?? '').trim();
  if (/^file:/i.test(text)) return keysInFile(new URL(text));
  const keys = urlOf(text) ?? keysInText(text) ?? (existsSync(text) ? keysInFile(text) : undefined);
  // The message does not quote the value, which may be a secret.
  if (keys === undefined)
    throw new Error('it is not PEM, a key set, an https URL or the name of an existing file');
  return keys;
}

/** @throws Error if it is short, or a key in PEM */
export function secretOf(secret: string | Uint8Array): readonly VerificationKey[] {
  const bytes = Buffer.from(secret);
  if (bytes.length < MIN_SECRET_BYTES) throw new Error(`a secret has at least ${MIN_SECRET_BYTES} bytes`);
  if (bytes.includes('-----BEGIN')) throw new Error('it is a key in PEM, and no secret: give it as "key"');
  return [{ key: createSecretKey(bytes) }];
}

/**
 * Reads a JSON Web Key Set, one such key, or certificates by key id as Firebase has them. It skips keys that cannot
 * verify.
 */
export function keysInJson(json: unknown, { mayBeEmpty = false } = {}): VerificationKey[] {
  const { keys, kty } = Object(json) as { keys?: unknown; kty?: unknown };
  const entries = Array.isArray(keys)
    ? keys
    : kty === undefined
      ? Object.entries(Object(json) as object)
      : [json];
  const found = entries.flatMap((entry) => attempt(() => keyOfEntry(entry)) ?? []);
  const isSet = Array.isArray(keys) || JSON.stringify(json) === '{}';
  if (found.length === 0 && !(mayBeEmpty && isSet))
    throw new Error('a key set has a list "keys" with a public key for signatures');
  return found;
}

function keyOfEntry(entry: unknown): VerificationKey | undefined {
  if (Array.isArray(entry)) return { kid: entry[0], key: new X509Certificate(entry[1] as string).publicKey };
  const { kid, alg, use = 'sig', key_ops: operations = ['verify'] } = entry as Record<string, unknown>;
  if (use !== 'sig' || !(operations as unknown[]).includes('verify')) return undefined;
  return { kid, alg, key: createPublicKey({ key: entry as never, format: 'jwk' }) };
}

function urlOf(text: string): URL | undefined {
  if (!/^https?:\/\//i.test(text)) return undefined;
  const url = new URL(text);
  if (url.protocol === 'http:' && !LOOPBACK.test(url.hostname))
    throw new Error('the URL of a key set needs https');
  // fetch refuses such a URL with an error that quotes it, and the node's status would show that error.
  if (url.username !== '' || url.password !== '')
    throw new Error('the URL of a key set cannot contain a user or a password');
  return url;
}

function keysInText(text: string): VerificationKey[] | undefined {
  if (/^[{[]/.test(text)) return keysInJson(jsonIn(text));
  if (!text.includes('-----')) return undefined;
  const blocks = Array.from(tidyPem(text.replaceAll(/(\\r)?\\n/g, '\n')).matchAll(PEM_BLOCK)).filter(
    ([, label]) => !label!.includes('PARAMETERS'),
  );
  if (hasPassphrase(text) && blocks.every(([, label]) => label!.includes('PRIVATE')))
    throw new Error('it is a private key with a passphrase: give the public key');
  if (blocks.length === 0) throw new Error('it has no whole key or certificate in PEM');
  const certificates = blocks
    .filter(([, label]) => label === 'CERTIFICATE')
    .map(([pem]) => new X509Certificate(pem));
  // The authorities of a chain sign certificates, and not tokens.
  const leaves = certificates.filter(
    (each) =>
      !certificates.some(
        (other) => other !== each && other.verify(each.publicKey) && !other.publicKey.equals(each.publicKey),
      ),
  );
  const others = blocks.filter(([, label]) => label !== 'CERTIFICATE').map(([pem]) => createPublicKey(pem));
  return [...leaves.map(({ publicKey }) => publicKey), ...others].map((key) => ({ key }));
}

function keysInFile(file: string | URL): VerificationKey[] {
  const text = decodeText(readFileSync(file)).trim();
  const keys = keysInText(text);
  if (keys === undefined)
    throw new Error(`${String(file)} ${isMisdecoded(text) ? NOT_TEXT : 'has neither PEM nor a key set'}`);
  return keys;
}

/** The error of `JSON.parse` would quote the text, which may be a private key or a secret. */
function jsonIn(text: string): unknown {
  const json = attempt((): unknown => JSON.parse(text));
  if (json === undefined) throw new Error(isMisdecoded(text) ? `it ${NOT_TEXT}` : 'it is not JSON');
  return json;
}
