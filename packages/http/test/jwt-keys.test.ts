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

/** Returns the public keys in PEM, or the text of the secret. */
function read(option: string | URL): string[] {
  return (keysOf(option) as VerificationKey[]).map(({ key }) =>
    key.type === 'secret' ? key.export().toString() : pemOf(key),
  );
}

function assertSecrets(texts: readonly string[]): void {
  for (const text of texts) assert.deepEqual(read(text), [text]);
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
      for (const text of [url, ` <${url}> `, `" ${url} ",`, encoded(url.toLowerCase(), 'base64')])
        assert.equal((keysOf(text) as URL).href, new URL(url).href);
    const hosts = ['login.example', '127.0.0.1.example', 'localhost.example', 'notlocalhost', '192.0.2.127'];
    assertRefused(
      hosts.map((host) => `http://${host}/keys`),
      /needs https/,
    );
  });

  it('is not a secret if it resembles a URL', () => {
    assertRefused(
      [
        ...['s3://keys', 'git+ssh://keys', 'https:/keys', 'http:keys', 'data:keys', 'urn:keys', 'ARN:keys'],
        ...[
          'localhost',
          '//localhost/keys',
          '//[::1]:8080',
          '192.168.20.10/keys',
          'auth-1.login.example:8443',
        ],
        ...['keycloak:8080/keys', 'login/.well-known/keys', 'login/jwks', 'login/jwk?v=1'],
      ],
      /looks like a URL.*give it as "secret"/,
    );
    assertSecrets([`${SECRET}_https://a`, `${SECRET}/jwksa`, `localhost${SECRET}`, `${SECRET}.a1`]);
  });

  it('is read from a file, which must contain keys and never counts as a secret', () => {
    const file = join(folder, 'keys');
    for (const content of [PEM, `\n ${SET}\n`, Buffer.from(`\ufeff${PEM}`, 'utf16le')]) {
      writeFileSync(file, content);
      for (const option of [file, `'${file}'`, pathToFileURL(file)]) assert.deepEqual(read(option), [PEM]);
    }
    writeFileSync(file, SECRET);
    assertRefused([file], /keys has neither PEM nor a key set/);
  });

  it('is not a secret if it resembles the name of a missing file', () => {
    const endings = ['pem', 'pub', 'crt', 'cer', 'cert', 'der', 'key', 'json', 'jwk', 'JWKS', 'txt'];
    assertRefused(
      [
        ...['./absent', '../absent', '~/absent', 'C:\\absent', '/no_such_folder/absent', '"./absent"'],
        `/${folder.split('/')[1]}/absent`,
        ...endings.map((ending) => `absent/key.${ending}`),
      ],
      /names no file that exists/,
    );
    assertSecrets([`/${SECRET}/a`, `/a/${SECRET}_`, `${SECRET}/a_b/c`, `${SECRET}_./a`, `${SECRET}c:\\`]);
    assertSecrets([`${SECRET}.pem1`, `${SECRET}_file:`]);
  });

  it('is not a secret if it is text that an issuer publishes, or a variable that was not replaced', () => {
    const texts = ['eyJhbGc.eyJzdWI.', 'pk_test_', 'pk_live_', 'sb_publishable_', '${'];
    assertRefused(
      texts.flatMap((start) => [`${start}${SECRET}`, `"${start}${SECRET}"`]),
      /looks like public text/,
    );
    assertSecrets(texts.map((end) => `${SECRET}_${end}`));
  });

  it('is not a secret if it is a public key without the lines of PEM', () => {
    const der = publicKey.export({ type: 'spki', format: 'der' });
    const ssh = ['\0\0\0\x0bssh-ed25519', '\0\0\0\x13ecdsa-sha2-nistp256'];
    assertRefused(
      [
        ...[der.toString('base64'), der.toString('hex'), `"${der.toString('hex')}"`],
        der.toString('base64').replace(/.{64}/, '$&\\r\\n'),
        new X509Certificate(LEAF).raw.toString('base64'),
        ...ssh.map((type) => encoded(type + SECRET, 'base64')),
      ],
      /needs the BEGIN and END lines/,
    );
    assertSecrets([encoded(SECRET + ssh[0], 'base64')]);
  });

  it('is a secret from 32 printable characters on, without the blanks around it', () => {
    assert.deepEqual(read(` ${'x'.repeat(32)}\n`), ['x'.repeat(32)]);
    assertRefused(
      ['x'.repeat(31), `${SECRET} x`, `${SECRET}\u00e4`, '', undefined as never],
      /at least 32 printable ASCII characters/,
    );
  });

  it('is a secret even if its decoded bytes happen to resemble a key set or a URL', () => {
    const decoded = [`{"${SECRET}\u00e4`, `${SECRET}-----`, `{${SECRET}`];
    assertSecrets([...decoded.map((text) => encoded(text, 'base64')), encoded(SECRET, 'hex'), `${SECRET}{`]);
    assertSecrets([`${SECRET}%`, `${SECRET}"./a"`, `"./a"${SECRET}`]);
  });

  it('is read in the forms that quoting and encoding give it', () => {
    for (const text of [
      ...[PEM.replaceAll('\n', '\\n'), PEM.replaceAll('\n', '\\r\\n'), encodeURIComponent(PEM)],
      ...[encoded(`\n ${PEM}`, 'base64'), encoded(SET.replace('{', '{\n  '), 'hex'), encoded(SET, 'base64')],
      ...[JSON.stringify(SET), `"'${SET}'";`, `The key is 100%25 public.\n${PEM}`],
    ])
      assert.deepEqual(read(text), [PEM], text);
  });

  it('is refused with the cause if its PEM is incomplete or has a passphrase', () => {
    assertRefused([PEM.slice(0, 80), `${PEM.slice(0, 80)}%`], /no whole key or certificate/);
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
