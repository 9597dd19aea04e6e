import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { X509Certificate, createPrivateKey, createPublicKey } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, program, temporaryFolder } from '@coterie/test-support';
import { jwt } from '../../dist/access/jwt.js';
import { checkedPair, expiryProblem, type TlsPair } from '../../dist/daemon/certificate.js';

const DAY_MS = 86_400_000;
const claims = { issuer: 'login', audience: 'shop' };
const indented = (pem: string): string => pem.replaceAll(/^/gm, '    ').replaceAll('\n', '\r\n');

describeWith([program('openssl')], 'PEM files', () => {
  let folder: string;
  let server: TlsPair;
  let issuer: TlsPair;

  function issue(name: string, days: number, ...more: string[]): TlsPair {
    const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=${name} -days ${days}`;
    const args = [...request.split(' '), '-keyout', `${name}.key`, '-out', `${name}.crt`, ...more];
    execFileSync('openssl', args, { cwd: folder, stdio: 'ignore' });
    const read = (extension: string): string => readFileSync(join(folder, `${name}.${extension}`), 'utf8');
    return { cert: read('crt'), key: read('key') };
  }

  before(() => {
    folder = temporaryFolder('coterie-pem-');
    issuer = issue('issuer', 365);
    server = issue('server', 90, '-CA', 'issuer.crt', '-CAkey', 'issuer.key');
  });
  after(() => rmSync(folder, { recursive: true, force: true }));

  it('may be indented', () => {
    const cert = server.cert + issuer.cert;
    assert.deepEqual(checkedPair(indented(cert), indented(server.key)), { cert, key: server.key });
    const key = createPublicKey(server.key).export({ type: 'spki', format: 'pem' }) as string;
    assert.equal(typeof jwt({ key: indented(key), ...claims }), 'function');
  });

  for (const type of ['pkcs8', 'sec1'] as const)
    it(`are refused with the cause if a ${type} key has a passphrase`, () => {
      const options = { type, format: 'pem', cipher: 'aes-256-cbc', passphrase: 'made up' } as const;
      const key = createPrivateKey(server.key).export(options) as string;
      assert.throws(() => checkedPair(server.cert, key), /has a passphrase/);
      assert.throws(() => jwt({ key, ...claims }), /with a passphrase/);
    });

  it('are refused with the cause if the chain is reversed, or the key is another one', () => {
    assert.throws(() => checkedPair(issuer.cert + server.cert, server.key), /wrong order.*number 2/);
    assert.throws(() => checkedPair(server.cert, issuer.key), /does not have its private key/);
  });

  it('cause a warning from 14 days before a certificate expires', () => {
    const end = Date.parse(new X509Certificate(server.cert).validTo);
    const at = (days: number): string => expiryProblem(server, end + days * DAY_MS)?.what ?? 'none';
    assert.equal(at(-15), 'none');
    assert.match(at(-13), /expires on/);
    assert.match(at(1), /expired on/);
    assert.match(at(-91), /is not valid before/);
  });

  it('cause no warning about a short-lived certificate before its renewal is due', () => {
    const short = issue('short', 3);
    const start = Date.parse(new X509Certificate(short.cert).validFrom);
    assert.equal(expiryProblem(short, start + 2 * DAY_MS), undefined);
    assert.match(expiryProblem(short, start + 2.5 * DAY_MS)!.what, /expires on/);
  });
});
