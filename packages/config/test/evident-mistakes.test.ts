import assert from 'node:assert/strict';
import { value } from '@coterie/contract';
import { load, messagesOf, problemsOf, threeNodes, totem } from './files.js';

describe('A file without encryption', () => {
  const file = (lines: string): string => `${totem.replace('crypto_cipher: none', lines)}${threeNodes}`;
  const errorsOf = (text: string): string[] => problemsOf(text).filter((each) => each.includes(' E '));

  for (const line of [
    ...[
      'secauth: yes',
      'secauth: true',
      'secauth: ON',
      'secauth: "on"',
      'secauth: on # as before',
      'secauth: 1',
    ],
    ...['SECAUTH: on', 'sec_auth: on', 'crypto_cypher: aes256', 'crypto-cipher: aes256', 'cipher: AES-256'],
    'crypto_hsah: sha256',
  ])
    it(`is refused if it says ${line}, also beside a choice of none`, () => {
      assert.deepEqual(errorsOf(file(line)), ['5 E PLAINTEXT']);
      assert.deepEqual(errorsOf(file(`${line}\ncrypto_cipher: none`)), ['5 E PLAINTEXT']);
    });

  for (const line of ['keyfile: /etc/corosync/authkey', 'key: Tr0ub4dor', 'key_file: key'])
    it(`is refused if it says ${line}, unless it chooses none`, () => {
      assert.deepEqual(errorsOf(file(line)), ['5 E PLAINTEXT']);
      for (const choice of ['crypto_cipher: none', 'secauth: off'])
        assert.deepEqual(errorsOf(file(`${line}\n${choice}`)), []);
    });

  it('is refused if the line is in the wrong place', () => {
    assert.deepEqual(errorsOf(file('interface {\nsecauth: on\n}')), ['6 E PLAINTEXT']);
    for (const key of ['secauth', 'totem.secauth'])
      assert.deepEqual(errorsOf(`${key}: on\n${file('')}`), ['1 E PLAINTEXT']);
  });

  it('is refused with a misspelt cipher, although its packets would be authenticated', () => {
    const knet = file('crypto_cypher: aes256\ncrypto_hash: sha256');
    assert.deepEqual(errorsOf(knet), ['5 E PLAINTEXT']);
  });

  it('is told both remedies, and no value', () => {
    const messages = messagesOf(file('key: Tr0ub4dor'));
    assert.match(messages, /"transport: knet", "crypto_cipher: aes256".*"crypto_cipher: none"/);
    assert.doesNotMatch(messages, /Tr0ub4dor/);
  });

  for (const line of [
    '',
    'secauth: off',
    'secauth: no',
    'crypto_cypher: none',
    'crypto_model: nss',
    'tokn: 1',
  ])
    it(`is accepted if it says ${line || 'nothing about that'}`, () => {
      assert.deepEqual(errorsOf(file(line)), []);
    });

  it('is told which mistake it has made', () => {
    for (const [lines, mistake] of [
      ['secauth: yes', /totem\.secauth counts as off/],
      ['interface {\nsecauth: on\n}', /"secauth" has no effect outside/],
      ['crypto_cypher: strong', /there is no setting "crypto_cypher"/],
      ['keyfile: off', /"keyfile" does not turn encryption on/],
    ] as const)
      assert.match(messagesOf(file(lines)), mistake);
  });

  it('is refused for the name of a cipher, and accepted for a value that only contains one', () => {
    for (const value of ['aes128', '"aes_192"'])
      assert.deepEqual(errorsOf(file(`mode: ${value}`)), ['5 E PLAINTEXT']);
    assert.deepEqual(errorsOf(file('mode: not-aes256')), []);
  });

  it('counts a value as off only if it begins with such a word', () => {
    assert.deepEqual(errorsOf(file('secauth: "off"')), []);
    for (const value of ['on # not off', 'nonsense'])
      assert.deepEqual(errorsOf(file(`secauth: ${value}`)), ['5 E PLAINTEXT']);
  });

  it('has not chosen plaintext by a line in the wrong place, or by another setting', () => {
    for (const lines of ['interface {\ncrypto_cipher: none\n}', 'other: off'])
      assert.deepEqual(errorsOf(file(`keyfile: key\n${lines}`)), ['5 E PLAINTEXT']);
    assert.deepEqual(errorsOf(`totem.crypto_cipher: none\n${file('keyfile: key')}`), ['6 E PLAINTEXT']);
  });

  it('may have a key for the authentication of its packets alone, or for encryption that is on', () => {
    for (const line of ['crypto_hash: sha256', 'crypto_cipher: aes256\ncrypto_hash: sha256\nsecauth: yes'])
      assert.doesNotMatch(messagesOf(file(`keyfile: key\n${line}`)), /PLAINTEXT/);
  });

  it('is accepted if the section of another program has such a line', () => {
    assert.deepEqual(errorsOf(`${file('')}backup {\nkeyfile: key\ncipher: aes256\n}\n`), []);
  });
});

describe('An unknown section', () => {
  const properties = { limit: { type: 'integer' }, password: { type: 'string' } };
  const pluginSchemas = new Map([['payments', { type: 'object', properties }]]);
  const problems = (sections: string): string[] =>
    problemsOf(totem + threeNodes + sections, { pluginSchemas });

  for (const section of [
    'payment {\nlimit: 500\n}',
    'Payments {\nlimt: 500\n}',
    'billing {\nlimit: 500\npassword_file: secret\n}',
    'invoices {\nlimit {\n}\n}',
  ]) {
    const [name] = section.split(' ');

    it(`named ${name} is refused if the plugin's section is missing`, () => {
      assert.deepEqual(problems(`${section}\n`), ['24 E SECTION']);
    });

    it(`named ${name} is accepted beside the plugin's section, even an empty one`, () => {
      assert.deepEqual(problems(`${section}\npayments {\n}\n`), ['24 W UNOWNED']);
    });
  }

  it('is accepted if it is empty', () => {
    assert.deepEqual(problems('payment {\n}\n'), ['24 W UNOWNED']);
  });

  it("is accepted if its setting only resembles a reference to one of the plugin's", () => {
    assert.deepEqual(problems('backup {\npass_fileword: 1\n}\n'), ['24 W UNOWNED']);
  });

  it('stays in the database if it has another name and a setting of its own', () => {
    const { configuration } = load(`${totem}${threeNodes}backup {\nlimit: 5\nhour: 3\n}\n`, {
      pluginSchemas,
    });
    assert.deepEqual(configuration?.keys.get('backup.hour'), value.string('3'));
  });
});
