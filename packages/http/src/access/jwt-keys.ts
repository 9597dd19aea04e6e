/*
 * Reads the option `key`. Anybody can sign with text that is public, so whatever is a key, or says where one is, never
 * counts as a secret.
 */
import { X509Certificate, createPublicKey, createSecretKey, type KeyObject } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { attempt } from '@coterie/sdk';
import { decodeText, hasPassphrase, tidyPem } from '../decode-text.js';

const MIN_SECRET_BYTES = 32;
const PEM_BLOCK = /-----BEGIN ([A-Z\d ]+)-----[^-]*-----END \1-----/g;
const LOOPBACK = /^(127(\.\d+){3}|\[::1\]|localhost)$/;
const HOST = String.raw`(localhost|\[[\da-f:]+\]|\d+(\.\d+){3}|([a-z\d-]+\.)+[a-z]{2,24})`;
const LOCATION = new RegExp(
  String.raw`^([a-z][a-z\d+.-]*://|(https?|file|data|urn|arn):|(//)?${HOST}(:\d+)?(/|$)|[\w-]+:\d+/)|\.well-known|/jwks?\b`,
  'i',
);
const FILE_NAME = /^(\.\.?|~)\/|^[a-z]:\\|\.(pem|pub|crt|cer|cert|der|key|json|jwks?|txt)$/i;
/**
 * What issuers and their dashboards show to everybody: a JWT such as Supabase's anon key, and Clerk's publishable key.
 */
const PUBLIC_TEXT = /^(eyJ[\w-]+\.eyJ[\w-]+\.|pk_(test|live)_|sb_publishable_|\$\{)/;

export interface VerificationKey {
  readonly key: KeyObject;
  /** If a key has these, it verifies only tokens that agree with them. */
  readonly kid?: unknown;
  readonly alg?: unknown;
}

/** Returns the keys, or the URL of a key set. @throws Error with the reason */
export function keysOf(option: string | URL): readonly VerificationKey[] | URL {
  const text = String(option ?? '').trim();
  const readings = readingsOf(text);
  for (const reading of readings) {
    const keys = /^file:/i.test(reading)
      ? keysInFile(new URL(reading))
      : (urlOf(reading) ?? keysInText(reading));
    if (keys !== undefined) return keys;
  }
  const file = readings.find((reading) => existsSync(reading));
  if (file !== undefined) return keysInFile(file);
  const advice = 'If it is a secret, give it as "secret"';
  if (readings.some((reading) => FILE_NAME.test(reading) || isInRootFolder(reading)))
    throw new Error(`it names no file that exists. ${advice}`);
  if (readings.some((reading) => LOCATION.test(reading)))
    throw new Error(`it looks like a URL, which has to begin with https://. ${advice}`);
  if (readings.some((reading) => PUBLIC_TEXT.test(reading)))
    throw new Error(`it looks like public text. ${advice}`);
  if (readings.some(isBareKey)) throw new Error('a public key needs the BEGIN and END lines of PEM');
  if (text.length < MIN_SECRET_BYTES || /[^!-~]/.test(text))
    throw new Error(`a secret has at least ${MIN_SECRET_BYTES} printable ASCII characters, and no blanks`);
  return secretOf(text);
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

/** The text itself, and what it stands for if it is quoted or encoded, as in an environment variable. */
function readingsOf(text: string): string[] {
  const unquoted = /^["'`<]+([^]*?)["'`>]+[,;]?$/.exec(text)?.[1]?.trim() ?? text;
  const decoded = (['base64', 'hex'] as const).map((encoding) =>
    Buffer.from(unquoted, encoding).toString('latin1'),
  );
  const all = [text, unquoted, attempt(() => decodeURIComponent(unquoted)) ?? ''];
  // Random bytes would now and then look like JSON or a path.
  const printable = decoded.filter(
    (each) => /^[\s!-~]{16,}$/.test(each) && /^\s*(-----|\{\s*"|https?:)/.test(each),
  );
  return [...new Set([...all, ...printable].map((each) => each.trim()))];
}

function urlOf(text: string): URL | undefined {
  if (!/^https?:\/\//i.test(text)) return undefined;
  const url = new URL(text);
  if (url.protocol === 'http:' && !LOOPBACK.test(url.hostname))
    throw new Error('the URL of a key set needs https');
  return url;
}

function keysInText(text: string): VerificationKey[] | undefined {
  if (/^[{[]/.test(text)) return keysInJson(JSON.parse(text.replaceAll(/\\(?=")/g, '')));
  if (!text.includes('-----')) return undefined;
  const blocks = Array.from(tidyPem(text.replaceAll(/(\\r)?\\n/g, '\n')).matchAll(PEM_BLOCK)).filter(
    ([, label]) => !label!.includes('PARAMETERS'),
  );
  // A percent-encoded PEM has its turn in the next reading.
  const isEncoded = (attempt(() => decodeURIComponent(text)) ?? text) !== text;
  if (blocks.length === 0 && isEncoded) return undefined;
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
  const keys = keysInText(decodeText(readFileSync(file)).trim());
  if (keys === undefined) throw new Error(`${String(file)} has neither PEM nor a key set`);
  return keys;
}

/** A secret in base64 may begin with a slash too. */
function isInRootFolder(text: string): boolean {
  const [, folder] = /^(\/[\w.-]{3,})\//.exec(text) ?? [];
  return folder !== undefined && (existsSync(folder) || /[-_.]/.test(text));
}

/** Some identity providers show their key so. */
function isBareKey(text: string): boolean {
  return (['base64', 'hex'] as const).some((encoding) => {
    const der = Buffer.from(text.replaceAll(/\\[rn]/g, ''), encoding);
    const readers = [
      () => createPublicKey({ key: der, format: 'der', type: 'spki' }),
      () => createPublicKey({ key: der, format: 'der', type: 'pkcs1' }),
      () => new X509Certificate(der),
    ];
    return (
      /^\0\0\0.(ssh|ecdsa)-/s.test(der.toString('latin1')) ||
      readers.some((read) => attempt<unknown>(read) !== undefined)
    );
  });
}
