import assert from 'node:assert/strict';
import { X509Certificate, generateKeyPairSync, type KeyObject } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { keysInJson, keysOf, secretOf, type VerificationKey } from '../dist/access/jwt-keys.js';
import { AUTHORITY, LEAF, RENEWED } from './certificates.js';

const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const pemOf = (key: KeyObject): string => key.export({ type: 'spki', format: 'pem' }) as string;
const pemIn = (certificate: string): string => pemOf(new X509Certificate(certificate).publicKey);
const encoded = (text: string, encoding: BufferEncoding): string => Buffer.from(text).toString(encoding);
const PEM = pemOf(publicKey);
const JWK = publicKey.export({ format: 'jwk' });
const SET = JSON.stringify({ keys: [JWK] });
const SECRET = 'madeUpSecret0123456789madeUpSecret';

/** Returns the public keys in PEM. */
function read(option: string | URL): string[] {
  return (keysOf(option) as VerificationKey[]).map(({ key }) => pemOf(key));
}

function assertRefused(texts: readonly string[], reason: RegExp): void {
  for (const text of texts) assert.throws(() => keysOf(text), reason, text);
}

describe('The option "key" of jwt', () => {
  let folder: string;
  before(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-keys-'))));
  after(() => rmSync(folder, { recursive: true }));

  it('names a key set by an https URL, or by an http URL only on this machine', () => {
    const urls = ['https://login.example/keys', 'HTTPS://login.example/keys', 'http://localhost:8080/keys'];
    for (const url of [...urls, 'http://127.0.0.1/keys', 'http://127.10.20.30/keys', 'http://[::1]/keys'])
      for (const text of [url, ` ${url}\n`]) assert.equal((keysOf(text) as URL).href, new URL(url).href);
    const hosts = ['login.example', '127.0.0.1.example', 'localhost.example', 'notlocalhost', '192.0.2.127'];
    assertRefused(
      hosts.map((host) => `http://${host}/keys`),
      /needs https/,
    );
  });

  it('is refused as a URL with a password, which the error does not quote', () => {
    assertRefused(
      ['https://ada:hunter2@login.example/keys'],
      /^(?!.*hunter2).*cannot contain a user or a password/,
    );
  });

  it('is read from a file, which must contain keys and never counts as a secret', () => {
    const file = join(folder, 'keys');
    for (const content of [PEM, `\n ${SET}\n`, Buffer.from(`\ufeff${PEM}`, 'utf16le')]) {
      writeFileSync(file, content);
      for (const option of [file, pathToFileURL(file), pathToFileURL(file).href])
        assert.deepEqual(read(option), [PEM]);
    }
    writeFileSync(file, SECRET);
    assertRefused([file], /keys has neither PEM nor a key set/);
    writeFileSync(file, PEM, 'utf16le');
    assertRefused([file], /keys is not text in UTF-8/);
  });

  it('is refused if it is any other text', () =>
    assertRefused(
      [SECRET, './absent.pem', 'login.example/keys', encoded(PEM, 'base64'), '', undefined as never],
      /it is not PEM, a key set, an https URL or the name of an existing file$/,
    ));

  it('may be PEM with escaped line ends, as in an environment variable', () => {
    for (const end of ['\\n', '\\r\\n']) assert.deepEqual(read(PEM.replaceAll('\n', end)), [PEM]);
  });

  it('is refused with the cause if its PEM is incomplete or has a passphrase', () => {
    assertRefused([PEM.slice(0, 80)], /no whole key or certificate/);
    const options = { format: 'pem', cipher: 'aes-256-cbc', passphrase: 'made up' } as const;
    const [pkcs8, sec1] = (['pkcs8', 'sec1'] as const).map(
      (type) => privateKey.export({ type, ...options }) as string,
    );
    assertRefused([pkcs8!, sec1!], /with a passphrase/);
    assert.deepEqual(read(sec1 + PEM), [PEM]);
  });

  it('may be a private key that follows its parameters, as OpenSSL writes it', () => {
    const parameters = '-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n';
    assert.deepEqual(read(parameters + (privateKey.export({ type: 'sec1', format: 'pem' }) as string)), [
      PEM,
    ]);
  });

  it('trusts the key of a certificate, but not the authority that has signed it', () => {
    assert.deepEqual(read(LEAF + AUTHORITY), [pemIn(LEAF)]);
    assert.deepEqual(read(AUTHORITY + LEAF + PEM), [pemIn(LEAF), PEM]);
    assert.deepEqual(read(AUTHORITY), [pemIn(AUTHORITY)]);
    assert.deepEqual(read(AUTHORITY + RENEWED), [pemIn(AUTHORITY), pemIn(AUTHORITY)]);
  });
});

describe('The option "secret" of jwt', () => {
  it('has at least 32 bytes, and is not a key in PEM', () => {
    assert.equal(secretOf('\u00e4'.repeat(16))[0]!.key.symmetricKeySize, 32);
    assert.throws(() => secretOf('x'.repeat(31)), /at least 32 bytes/);
    assert.throws(() => secretOf(`# The key of the login\n${PEM}`), /no secret/);
  });

  it('stays the same if the caller reuses its buffer', () => {
    const bytes = Buffer.from(SECRET);
    const [{ key }] = secretOf(bytes) as [VerificationKey];
    bytes.fill(0);
    assert.equal(key.export().toString(), SECRET);
  });
});

describe('A key set', () => {
  const idsIn = (json: unknown): unknown[] => keysInJson(json).map(({ kid }) => kid);

  it('is a list of keys, a single key, or certificates by their ids', () => {
    assert.deepEqual(idsIn({ ...JWK, kid: 'one' }), ['one']);
    assert.deepEqual(idsIn({ one: LEAF, two: AUTHORITY, three: 'no certificate' }), ['one', 'two']);
  });

  it('contributes only its public keys for verifying signatures', () => {
    const keys = [
      { ...JWK, kid: 'plain' },
      { ...JWK, kid: 'signatures', use: 'sig', key_ops: ['sign', 'verify'] },
      { ...JWK, kid: 'encryption', use: 'enc' },
      { ...JWK, kid: 'wrapping', key_ops: ['wrapKey'] },
      { kty: 'oct', kid: 'published secret', k: encoded(SECRET, 'base64url') },
      null,
    ];
    assert.deepEqual(idsIn({ keys }), ['plain', 'signatures']);
  });

  it('may be empty only if an issuer has withdrawn all its keys', () => {
    for (const json of [{ keys: [] }, {}]) {
      assert.throws(() => keysInJson(json), /has a list "keys"/);
      assert.deepEqual(keysInJson(json, { mayBeEmpty: true }), []);
    }
    for (const json of [{ error: 'maintenance' }, null, []])
      assert.throws(() => keysInJson(json, { mayBeEmpty: true }), /has a list "keys"/);
  });
});
