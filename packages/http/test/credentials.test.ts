import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SignJWT } from 'jose';
import { readFiles, secretsOf, type Secrets } from '../dist/daemon/credentials.js';
import { LEAF } from './certificates.js';
import { requestWith } from './requests.js';

const FULL = 'made-up-full-token';
const READ = 'made-up-read-token';
const SECRET = 'made-up-secret-0123456789-0123456789';
const LOGIN = { jwt_issuer: 'login', jwt_audience: 'notes' };

describe('The files that the http section names', () => {
  let folder: string;
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-credentials-'))));
  afterEach(() => rmSync(folder, { recursive: true }));

  /** @param files the content for each setting, or null for a file that is missing */
  async function load(files: Record<string, string | Buffer | null>, settings = {}): Promise<Secrets> {
    const section = { listen: '', ...settings };
    for (const [setting, content] of Object.entries(files)) {
      const file = join(folder, setting);
      Object.assign(section, { [setting]: file });
      if (content !== null) writeFileSync(file, content);
    }
    return secretsOf(section, await readFiles(section));
  }

  const accessOf = ({ tokens }: Secrets): unknown[] =>
    [FULL, READ].map((token) => tokens.find(token)?.access);

  it('give each token the rights of its file, also if an editor has saved it as UTF-16', async () => {
    const secrets = await load({
      token_file: FULL,
      read_token_file: Buffer.from(`\ufeff${READ}`, 'utf16le'),
    });
    assert.deepEqual([accessOf(secrets), secrets.faults], [['full', 'read'], []]);
    assert.deepEqual([secrets.authenticate, secrets.tls], [undefined, undefined]);
  });

  it('leave a token read-only if it is in both files', async () => {
    const secrets = await load({ token_file: `${FULL}\n${READ}`, read_token_file: READ });
    assert.deepEqual(accessOf(secrets), ['full', 'read']);
    assert.deepEqual(secrets.faults, ['token_file: line 2: the token is listed with other rights too']);
  });

  it('count one by one, so a missing or invalid file does not affect the others', async () => {
    const secrets = await load({ token_file: null, read_token_file: READ, jwt_key_file: 'short' }, LOGIN);
    assert.deepEqual([accessOf(secrets), secrets.authenticate], [[undefined, 'read'], undefined]);
    assert.equal(secrets.faults.length, 2);
    assert.match(secrets.faults[0]!, /^token_file: ENOENT/);
    assert.match(secrets.faults[1]!, /^jwt_key_file: the key for JWTs is unusable/);
  });

  it('must contain some credential', async () => {
    assert.match((await load({ token_file: '# Nobody yet\n' })).faults.join(), /^there is no token/);
    assert.equal((await load({ token_file: 'short' })).faults.length, 1);
    assert.deepEqual((await load({ token_file: `${FULL},` })).faults, []);
  });

  for (const setting of ['jwt_key_file', 'jwt_secret_file'])
    it(`verify JWTs with ${setting}, and need an issuer and an audience for that`, async () => {
      const files = { [setting]: `${SECRET}\n` };
      const token = await new SignJWT({ sub: 'ada', iss: 'login', azp: 'notes', exp: 2 ** 32 })
        .setProtectedHeader({ alg: 'HS256' })
        .sign(Buffer.from(SECRET));
      const { authenticate, faults } = await load(files, { ...LOGIN, jwt_audience_claim: 'azp' });
      assert.deepEqual(faults, []);
      assert.equal((await authenticate!(requestWith({ authorization: `Bearer ${token}` })))?.id, 'ada');
      for (const settings of [{ jwt_issuer: 'login' }, { jwt_audience: 'notes' }])
        assert.match((await load(files, settings)).faults.join(), /needs an issuer and an audience/);
    });

  it('must not be both a key and a secret for JWTs', async () => {
    const { faults } = await load({ jwt_key_file: LEAF, jwt_secret_file: SECRET }, LOGIN);
    assert.deepEqual(faults, ['set either jwt_key_file or jwt_secret_file']);
  });

  it('must be both a certificate and its key for TLS', async () => {
    for (const setting of ['tls_cert_file', 'tls_key_file'])
      assert.equal((await load({ [setting]: LEAF })).faults[0], 'set both tls_cert_file and tls_key_file');
    const key = 'Proc-Type: 4,ENCRYPTED';
    const { tls, faults } = await load({ token_file: FULL, tls_cert_file: LEAF, tls_key_file: key });
    assert.equal(tls, undefined);
    assert.match(faults.join(), /^tls_cert_file: the key in tls_key_file has a passphrase/);
  });
});
