import assert from 'node:assert/strict';
import { generateKeyPairSync, randomBytes, randomUUID, type KeyObject } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { mock } from 'node:test';
import { inspect } from 'node:util';
import { jwt, type JwtOptions } from '@coterie/http';
import { checkIdentity } from '@coterie/sdk/define';
import { until } from '@coterie/test-support';
import { SignJWT, UnsecuredJWT } from 'jose';
import { requestWith } from './requests.js';

const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 });
const ec = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const pemOf = (key: KeyObject): string => key.export({ type: 'spki', format: 'pem' }) as string;
const PEM = pemOf(rsa.publicKey);
const CLAIMS = { issuer: 'login', audience: 'notes' };
const seconds = (): number => Math.floor((performance.timeOrigin + performance.now()) / 1000);

function signed(key: KeyObject | string, claims: object = {}, header: object = {}): Promise<string> {
  const alg = typeof key === 'string' ? 'HS256' : key === ec.privateKey ? 'ES256' : 'RS256';
  return new SignJWT({ sub: 'ada', iss: 'login', aud: 'notes', exp: seconds() + 600, ...claims })
    .setProtectedHeader({ alg, ...header })
    .sign(typeof key === 'string' ? Buffer.from(key) : key);
}

/** Returns the user's id, or the status of the refusal. */
async function verdict(options: Partial<JwtOptions>, token: Promise<string>): Promise<unknown> {
  const authenticate = jwt({ ...CLAIMS, ...options });
  try {
    const user = await authenticate({
      headers: { authorization: `Bearer ${await token}` },
    } as IncomingMessage);
    checkIdentity(user);
    return user!.id;
  } catch (error) {
    return (error as { statusCode?: number }).statusCode ?? error;
  }
}

describe('the key for JWTs', () => {
  it('is never a secret, and its error names the option "secret" without quoting the value', () => {
    const secret = 'hunter2'.repeat(5);
    for (const key of [secret, `[${secret}]`, `{"d":${secret}}`, `-----${secret}`])
      assert.throws(
        () => jwt({ key, ...CLAIMS }),
        (error: Error) =>
          /unusable: .* as "secret"/.test(error.message) && !inspect(error).includes('hunter'),
      );
  });

  it('is replaced by the option "secret", which takes any text or bytes except PEM', async () => {
    const secret = 'any text at all, as in https://example.org/a.pem';
    assert.equal(await verdict({ secret }, signed(secret)), 'ada');
    assert.doesNotThrow(() => jwt({ secret: randomBytes(32), ...CLAIMS }));
    assert.throws(() => jwt({ secret: PEM, ...CLAIMS }), /no secret/);
    assert.throws(() => jwt({ secret: 'short', ...CLAIMS }), /32 bytes$/);
  });

  it('may be several keys in one PEM', async () => {
    const key = PEM + pemOf(ec.publicKey);
    for (const { privateKey } of [rsa, ec]) assert.equal(await verdict({ key }, signed(privateKey)), 'ada');
  });
});

describe('a JWT', () => {
  const key = JSON.stringify({
    keys: [
      { ...ec.publicKey.export({ format: 'jwk' }), kid: 'one', use: 'enc', alg: 'ECDH-ES' },
      { ...rsa.publicKey.export({ format: 'jwk' }), kid: 'one', use: 'sig' },
    ],
  });
  /** The claims that each issuer documents, beside `sub`, `exp` and `iss`, and the options that they need. */
  const issuers: Record<string, readonly [claims: object, options?: Partial<JwtOptions>]> = {
    Auth0: [
      {
        aud: ['notes', 'https://shop.auth0.com/userinfo'],
        azp: 'app',
        scope: 'openid profile',
        permissions: [],
      },
    ],
    Clerk: [
      {
        aud: undefined,
        azp: 'https://shop.example',
        nbf: seconds() - 10,
        sid: 'sess_1',
        fva: [7, -1],
        v: 2,
        o: { id: 'org_1' },
      },
      { audience: 'https://shop.example', audienceClaim: 'azp' },
    ],
    Cognito: [
      {
        aud: undefined,
        client_id: 'notes',
        token_use: 'access',
        'cognito:groups': ['staff'],
        origin_jti: randomUUID(),
      },
      { audienceClaim: 'client_id' },
    ],
    Entra: [
      {
        nbf: seconds() + 30,
        tid: randomUUID(),
        aio: 'x'.repeat(300),
        rh: 'y'.repeat(300),
        groups: Array.from({ length: 200 }, () => randomUUID()),
      },
    ],
    Firebase: [
      {
        auth_time: seconds(),
        user_id: 'ada',
        firebase: { identities: { email: ['ada@example.org'] }, sign_in_provider: 'password' },
      },
    ],
    Keycloak: [
      {
        aud: ['notes', 'account'],
        typ: 'Bearer',
        'allowed-origins': ['*'],
        realm_access: { roles: ['user'] },
      },
    ],
    Supabase: [
      {
        aud: 'authenticated',
        role: 'authenticated',
        amr: [{ method: 'password', timestamp: 1 }],
        user_metadata: {},
      },
      { audience: 'authenticated' },
    ],
  };

  for (const [issuer, [claims, options]] of Object.entries(issuers))
    it(`is valid in the shape of ${issuer}`, async () =>
      assert.equal(
        await verdict({ key, ...options }, signed(rsa.privateKey, claims, { kid: 'one', typ: 'JWT' })),
        'ada',
      ));

  it('is refused without its audience, long before its time, after it, or with a key for encryption', async () => {
    for (const claims of [
      { aud: undefined },
      { aud: 'other', azp: 'notes' },
      { nbf: seconds() + 300 },
      { exp: seconds() - 1 },
    ])
      assert.equal(await verdict({ key }, signed(rsa.privateKey, claims)), 401, JSON.stringify(claims));
    assert.equal(await verdict({ key, audienceClaim: 'azp' }, signed(rsa.privateKey)), 401);
    assert.equal(await verdict({ key }, signed(ec.privateKey)), 401);
  });
});

describe('the check of a JWT', () => {
  const secret = 'made-up-secret-0123456789-0123456789';
  const check = async (token: string | Promise<string>, options: Partial<JwtOptions> = { secret }) =>
    jwt({ ...CLAIMS, ...options })(requestWith({ authorization: `Bearer ${await token}` }));
  const refused = (message: RegExp): object => ({ statusCode: 401, message });
  const setOf = (...keys: [KeyObject, object?][]): Partial<JwtOptions> => ({
    key: JSON.stringify({ keys: keys.map(([key, more]) => ({ ...key.export({ format: 'jwk' }), ...more })) }),
  });
  const other = generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey;
  afterEach(() => mock.reset());

  it('needs an issuer, an audience, and either a key or a secret', () => {
    for (const [options, message] of [
      [{ secret, issuer: '' }, /needs an issuer and an audience/],
      [{ secret, audience: '' }, /needs an issuer and an audience/],
      [{ secret, key: PEM }, /either "key" or "secret"/],
      [{ key: '{"keys":' }, /it is not JSON/],
    ] as const)
      assert.throws(() => jwt({ ...CLAIMS, ...options }), { name: 'TypeError', message });
  });

  it('takes the id and the expiry from "sub" and "exp", and drops the claims that differ in each token', async () => {
    const exp = seconds() + 600;
    const token = signed(secret, { exp, iat: 1, nbf: 1, jti: 'a', id: 'bob', expires: 1, role: 'admin' });
    const claims = { sub: 'ada', iss: 'login', aud: 'notes', role: 'admin' };
    assert.deepEqual(await check(token), { ...claims, id: 'ada', expires: exp * 1000 });
  });

  it('finds no user in a request without a bearer token', async () => {
    assert.equal(await jwt({ ...CLAIMS, secret })(requestWith()), undefined);
  });

  it('needs exactly the issuer and the audience, a subject and an expiry', async () => {
    for (const [claims, message] of [
      ...['login2', 'logi', 'Login'].map((iss) => [{ iss }, /"iss" claim/] as const),
      ...['notes2', 'note', 'Notes', ['my notes']].map((aud) => [{ aud }, /unexpected "aud"/] as const),
      ...['', 7].map((sub) => [{ sub }, /"sub"/] as const),
      [{ aud: undefined }, /no claim "aud"/] as const,
      [{ exp: undefined }, /missing required "exp"/] as const,
    ])
      await assert.rejects(check(signed(secret, claims)), refused(message), JSON.stringify(claims));
  });

  it("tolerates an issuer's clock that is a minute ahead, but no expired token", async () => {
    const now = 2_000_000_000;
    mock.timers.enable({ apis: ['Date'], now: now * 1000 });
    assert.equal((await check(signed(secret, { nbf: now + 60, exp: now + 1 })))?.id, 'ada');
    await assert.rejects(check(signed(secret, { nbf: now + 61, exp: now + 600 })), refused(/"nbf"/));
    await assert.rejects(check(signed(secret, { exp: now })), refused(/it has expired/));
  });

  it('refuses a token that is malformed, unsigned or signed with another key', async () => {
    await assert.rejects(check('no-jwt'), refused(/it has no header/));
    const unsigned = new UnsecuredJWT({ sub: 'ada', iss: 'login', aud: 'notes', exp: seconds() + 600 });
    await assert.rejects(check(unsigned.encode()), { statusCode: 401 });
    await assert.rejects(check(signed(`${secret}2`)), refused(/signature verification failed/));
    await assert.rejects(check(signed(PEM), { key: PEM }), refused(/does not fit the key/));
  });

  it('uses a key only if its id and its algorithm, where it has them, are those of the token', async () => {
    const token = signed(ec.privateKey, {}, { kid: 'one' });
    for (const fields of [{}, { kid: 'one', alg: 'ES256' }])
      for (const each of [token, signed(ec.privateKey)])
        assert.equal((await check(each, setOf([other], [ec.publicKey, fields])))?.id, 'ada');
    for (const fields of [{ kid: 'one2' }, { kid: 'on' }, { alg: 'ES384' }])
      await assert.rejects(check(token, setOf([ec.publicKey, fields])), refused(/no key has its id/));
  });

  it('names the faulty claim of a token that one of several keys has signed', async () => {
    const keys = setOf([ec.publicKey], [other]);
    await assert.rejects(check(signed(ec.privateKey, { iss: 'other' }), keys), refused(/"iss"/));
    await assert.rejects(check(signed(ec.privateKey, { exp: 1 }), keys), refused(/"exp"/));
  });
});

describe('a key that its issuer has withdrawn', () => {
  const setOf = (...keys: KeyObject[]): object => ({
    keys: keys.map((each) => ({ ...each.export({ format: 'jwk' }), kid: 'one' })),
  });
  const issuer = createServer((_, response) =>
    response.writeHead(published ? 200 : 500).end(JSON.stringify(published)),
  );
  let published: object | undefined;
  let minutes: number;
  let key: string;
  const logIn = (): Promise<unknown> => verdict({ key }, signed(ec.privateKey));

  before(() => once(issuer.listen(0, '127.0.0.1'), 'listening'));
  after(() => issuer.close().closeAllConnections());
  beforeEach(async () => {
    const now = performance.now.bind(performance);
    minutes = 0;
    mock.method(performance, 'now', () => now() + minutes * 60_000);
    key = `http://127.0.0.1:${(issuer.address() as AddressInfo).port}/${randomUUID()}`;
    published = setOf(ec.publicKey);
    assert.equal(await logIn(), 'ada');
  });
  afterEach(() => mock.reset());

  for (const [how, set] of Object.entries({
    replaced: setOf(rsa.publicKey),
    emptied: setOf(),
    'an empty map': {},
  }))
    it(`is refused by a quiet node from the first request, if the set is ${how}`, async () => {
      published = set;
      minutes = 60;
      const statuses = await Promise.all([1, 2, 3].map(() => logIn()));
      assert.deepEqual(statuses, [401, 401, 401]);
    });

  it('is refused although a fetch has failed long ago', async () => {
    published = undefined;
    minutes = 60;
    assert.equal(await logIn(), 'ada');
    assert.match(
      String(await verdict({ key }, signed(rsa.privateKey, {}, { kid: 'unknown' }))),
      /cannot be fetched/,
    );
    published = setOf(rsa.publicKey);
    minutes = 120;
    assert.equal(await logIn(), 401);
  });

  it('is noticed by a busy node without making a request wait', async () => {
    published = setOf(rsa.publicKey);
    minutes = 9.1;
    assert.equal(await logIn(), 'ada');
    await until(async () => (await logIn()) === 401, 'the refusal');
  });
});
