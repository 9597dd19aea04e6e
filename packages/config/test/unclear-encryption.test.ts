import assert from 'node:assert/strict';
import type { LoadInput } from '../dist/configuration.js';
import { keyFileOf } from '../dist/key.js';
import { keyFile, load, messagesOf, problemsOf, threeNodes } from './files.js';

/** The given lines start at line 4. */
const file = (...lines: string[]): string =>
  ['totem {', 'version: 2', 'cluster_name: wire', ...lines, '}', threeNodes].join('\n');
const input = (key = keyFile()): Partial<LoadInput> => ({ transports: ['knet', 'udp', 'udpu'], key });
const unread = { file: '/etc/corosync/authkey', fault: 'some reason', readableByOthers: false };
const NONE = ['crypto_cipher: none', 'crypto_hash: none'];

/** Returns the cipher and the hash of a file that is accepted although the key exists. */
function protectionOf(...lines: string[]): string {
  const { configuration } = load(file(...lines), input());
  assert.ok(configuration, messagesOf(file(...lines), input()));
  const { cipher, hash } = configuration.transportSettings.encryption ?? { cipher: 'none', hash: 'none' };
  return `${cipher}/${hash}`;
}

describe('A file for knet that names no cipher', () => {
  it('is refused if the key file exists, and the error prints the lines for both choices', () => {
    assert.equal(keyFileOf({ file: 'x', text: file() }), '/etc/corosync/authkey');
    for (const lines of [[], ['transport: knet']])
      assert.deepEqual(problemsOf(file(...lines), input()), ['1 E PLAINTEXT']);
    assert.match(
      messagesOf(file(), input()),
      /authkey exists.*"crypto_cipher: aes256" and "crypto_hash: sha256" to encrypt, or "crypto_cipher: none" and "crypto_hash: none" to/,
    );
  });

  it('keeps its hash in both choices', () => {
    assert.deepEqual(problemsOf(file('crypto_hash: sha1'), input()), ['4 E PLAINTEXT']);
    assert.match(
      messagesOf(file('crypto_hash: sha1'), input()),
      /"crypto_cipher: aes256" and "crypto_hash: sha1" to encrypt, or "crypto_cipher: none" and "crypto_hash: sha1" to/,
    );
  });

  it('is refused if the key stands in the file', () => {
    const text = file('crypto_hash: sha1', `key: ${'k'.repeat(128)}`);
    assert.deepEqual(problemsOf(text, { transports: ['knet'] }), ['4 E PLAINTEXT']);
  });

  it('is refused also for a user who may not read the key file', () => {
    assert.deepEqual(problemsOf(file(), input({ ...unread, exists: true })), ['1 E PLAINTEXT']);
  });

  it('only gets a warning if there is no key file', () => {
    assert.deepEqual(problemsOf(file(), input({ ...unread, exists: false })), ['1 W PLAINTEXT']);
  });

  it('leaves no key in memory', () => {
    const key = keyFile();
    load(file(), input(key));
    assert.deepEqual(key.bytes, new Uint8Array(256));
  });

  for (const [lines, protection] of [
    [['crypto_hash: none'], 'none/none'],
    [['secauth: off'], 'none/none'],
    [['secauth: off', 'crypto_hash: sha1'], 'none/sha1'],
    [['secauth: on'], 'aes256/sha256'],
    [['transport: udp'], 'none/none'],
    [['transport: udpu'], 'none/none'],
  ] as const)
    it(`is not ambiguous with ${lines.join(' and ')}`, () => {
      assert.equal(protectionOf(...lines), protection);
      assert.equal(keyFileOf({ file: 'x', text: file(...lines) }) === undefined, protection === 'none/none');
    });

  it('is not ambiguous with a transport that encrypts, but that corosync does not have', () => {
    const other = { transports: ['sealed'], capabilities: new Map([['sealed', { encryption: true }]]) };
    assert.deepEqual(problemsOf(file('transport: sealed'), { ...input(), ...other }), ['1 W PLAINTEXT']);
  });
});

describe('A file in which one line asks for encryption and another cancels it', () => {
  for (const [lines, line, cancelling] of [
    [['secauth: on', ...NONE], 4, '"crypto_cipher: none" and "crypto_hash: none"'],
    [[...NONE, 'secauth: on'], 6, '"crypto_cipher: none" and "crypto_hash: none"'],
    [['secauth: on', 'secauth: off'], 4, '"secauth: off"'],
    [['secauth: on', 'secauth: off', 'crypto_hash: sha1'], 4, '"secauth: off"'],
    [
      ['crypto_cipher: aes256', 'crypto_hash: sha256', ...NONE],
      4,
      '"crypto_cipher: none" and "crypto_hash: none"',
    ],
    [['crypto_cipher: aes-128-cbc', 'crypto_cipher: none', 'secauth: on'], 4, '"crypto_cipher: none"'],
    [['crypto_cipher: aes256', 'crypto_cipher: none', 'secauth: off'], 4, '"crypto_cipher: none"'],
  ] as const)
    it(`is refused with ${lines.join(', ')}`, () => {
      const errors = problemsOf(file(...lines), input()).filter((each) => each.includes(' E '));
      assert.deepEqual(errors, [`${line} E PLAINTEXT`]);
      const messages = messagesOf(file(...lines), input());
      assert.ok(messages.includes(`remove ${cancelling} on every node`), messages);
    });

  for (const [lines, protection] of [
    [['secauth: on', 'crypto_cipher: none'], 'none/sha256'],
    [['secauth: on', 'crypto_cipher: none', 'crypto_hash: sha1'], 'none/sha1'],
    [['secauth: off', 'crypto_cipher: aes128', 'crypto_hash: sha1'], 'aes128/sha1'],
    [['secauth: off', 'secauth: on'], 'aes256/sha256'],
    [[...NONE, 'crypto_cipher: aes256', 'crypto_hash: sha256'], 'aes256/sha256'],
    [['secauth: off', ...NONE], 'none/none'],
  ] as const)
    it(`differs from one with ${lines.join(', ')}, which selects ${protection}`, () => {
      assert.equal(protectionOf(...lines), protection);
    });

  it('only gets a warning with udpu, which cannot encrypt', () => {
    assert.deepEqual(problemsOf(file('secauth: on', ...NONE, 'transport: udpu'), input()), ['4 W PLAINTEXT']);
  });

  it('is still refused with udpu if a hash remains', () => {
    const text = file('secauth: on', 'secauth: off', 'crypto_hash: sha1', 'transport: udpu');
    assert.ok(problemsOf(text, input()).includes('6 E CRYPTO_UNSUPPORTED'));
  });
});
