import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SignJWT } from 'jose';
import { readFiles, secretsOf, type Secrets } from '../dist/daemon/credentials.js';
import { checkFiles } from '../dist/daemon/file-check.js';
import { LEAF } from './certificates.js';
import { requestWith } from './requests.js';

const FULL = 'made-up-full-token-1';
const READ = 'made-up-read-token-1';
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
      if (content !== null) writeFileSync(file, content, { mode: 0o600 });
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
    assert.deepEqual(secrets.warnings, ['token_file: line 2: the token is listed with other rights too']);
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
    assert.match((await load({ token_file: 'short' })).faults.join(), /^token_file: line 1: /);
    assert.match((await load({ token_file: `${FULL}\nkv.set` })).faults.join(), /Line 1 is void/);
  });

  it('serve the valid tokens of a file that also has an invalid line', async () => {
    const secrets = await load({ token_file: `${READ},kv.set\n${FULL}` });
    assert.deepEqual([accessOf(secrets), secrets.faults], [['full', undefined], []]);
    assert.match(secrets.warnings.join(), /^token_file: line 1: /);
  });

  for (const setting of ['token_file', 'read_token_file', 'jwt_secret_file', 'tls_key_file'] as const)
    it(`refuse a ${setting} to which every user has access, and accept one for a group`, async () => {
      const file = join(folder, 'secret');
      const section = { listen: '', [setting]: file };
      chmodSync(folder, 0o755);
      writeFileSync(file, SECRET);
      for (const mode of [0o644, 0o404, 0o602]) {
        chmodSync(file, mode);
        const { texts, faults } = await readFiles(section);
        const fault = `${setting}: every user of this machine has access to ${file}: run "chmod o-rwx" on it`;
        assert.deepEqual([texts, faults], [{}, [fault]]);
        assert.deepEqual(checkFiles(section), [
          {
            code: 'COTERIE_E_CONFIG_CREDENTIALS',
            severity: 'error',
            setting: `http.${setting}`,
            message: fault,
          },
        ]);
      }
      for (const mode of [0o600, 0o400, 0o660]) {
        chmodSync(file, mode);
        assert.deepEqual(await readFiles(section), {
          texts: { [setting]: SECRET },
          faults: [],
          warnings: [],
        });
        assert.deepEqual(checkFiles(section), []);
      }
    });

  it('may be readable for every user if they contain only public keys', async () => {
    const file = join(folder, 'public');
    writeFileSync(file, LEAF);
    chmodSync(file, 0o644);
    const section = { listen: '', jwt_key_file: file, tls_cert_file: file };
    assert.deepEqual([(await readFiles(section)).faults, checkFiles(section)], [[], []]);
  });

  it('cause only a warning in a check if they do not exist yet', () => {
    const [fault, ...others] = checkFiles({ listen: '', token_file: join(folder, 'later') });
    assert.deepEqual([fault?.severity, others], ['warning', []]);
  });

  it('may have comments in another encoding, but no token, grant or secret', async () => {
    const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');
    const secrets = await load(
      {
        token_file: latin1(`${READ} shop.z\u00e4hle\n${FULL} # J\u00fcrgen`),
        read_token_file: Buffer.from(READ, 'utf16le'),
        jwt_secret_file: latin1(`${SECRET}\u00e4`),
      },
      LOGIN,
    );
    assert.deepEqual([accessOf(secrets), secrets.authenticate], [['full', undefined], undefined]);
    assert.deepEqual(
      [...secrets.warnings, ...secrets.faults],
      [
        'read_token_file: line 1: it is not text in UTF-8',
        'token_file: line 1: it is not text in UTF-8',
        'jwt_secret_file: it is not text in UTF-8',
      ],
    );
  });

  it('never take the content of jwt_key_file for a secret', async () => {
    const { authenticate, faults } = await load({ jwt_key_file: SECRET }, LOGIN);
    assert.equal(authenticate, undefined);
    assert.match(faults.join(), /^jwt_key_file: .* as jwt_secret_file$/);
  });

  it('leave JWTs to a plugin only if no key is configured, and not if the key is missing', async () => {
    const token = await new SignJWT({ sub: 'ada' })
      .setProtectedHeader({ alg: 'HS256' })
      .sign(Buffer.from(SECRET));
    const userWith = async (settings: object): Promise<unknown> => {
      const section = { listen: '', ...LOGIN, ...settings };
      const { authenticate } = secretsOf(section, await readFiles(section), () => ({ id: 'anybody' }));
      return authenticate!(requestWith({ authorization: `Bearer ${token}` }));
    };
    assert.deepEqual(await userWith({}), { id: 'anybody' });
    for (const setting of ['jwt_key_file', 'jwt_secret_file'])
      assert.equal(await userWith({ [setting]: join(folder, 'missing') }), undefined);
  });

  it('verify JWTs with jwt_secret_file, and need an issuer and an audience for that', async () => {
    const files = { jwt_secret_file: `${SECRET}\n` };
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
