import assert from 'node:assert/strict';
import type { IncomingHttpHeaders } from 'node:http';
import { mock } from 'node:test';
import { Authenticator, type Authenticate } from '../dist/access/authenticator.js';
import { Grants } from '../dist/access/grants.js';
import { Origins } from '../dist/access/origins.js';
import { Tokens, type TokenLists } from '../dist/access/tokens.js';
import { requestWith } from './requests.js';

const TOKEN = 'made-up-token-0123456789';
const OPERATOR = { authorization: `Bearer ${TOKEN}` };
const USER = { authorization: 'Bearer of-a-user' };
const START = 1_000_000;
const DAY_MS = 86_400_000;
const { setImmediate: realImmediate } = globalThis;

describe('Credentials', () => {
  let warnings: string[];
  let elapsedMs: number;

  function authenticatorWith(authenticate?: () => unknown): Authenticator {
    const credentials = { tokens: new Tokens({ full: TOKEN }), authenticate: authenticate as Authenticate };
    return new Authenticator(credentials, new Origins(), (text) => warnings.push(text));
  }

  async function pass(milliseconds: number): Promise<void> {
    elapsedMs += milliseconds;
    mock.timers.tick(milliseconds);
    await new Promise(realImmediate);
  }

  beforeEach(() => {
    warnings = [];
    elapsedMs = 0;
    mock.timers.enable({ apis: ['setTimeout', 'setInterval', 'Date'], now: START });
    mock.method(performance, 'now', () => elapsedMs);
  });
  afterEach(() => mock.reset());

  describe('of a request', () => {
    const check = (headers: IncomingHttpHeaders, authenticate?: () => unknown) =>
      authenticatorWith(authenticate).check(requestWith(headers));
    const ada = (): object => ({ id: 'ada' });

    it("are an operator's if the header has exactly one of the tokens, with the scheme Bearer", async () => {
      for (const authorization of [`Bearer ${TOKEN}`, `bearer   ${TOKEN}`])
        assert.equal((await check({ authorization }, ada)).access, 'full');
      for (const authorization of [
        undefined,
        TOKEN,
        `Basic ${TOKEN}`,
        `NoBearer ${TOKEN}`,
        `Bearer ${TOKEN} x`,
      ])
        await assert.rejects(check({ authorization }), {
          status: 401,
          message: /^send a token/,
          headers: { 'www-authenticate': 'Bearer', connection: 'close' },
        });
      await assert.rejects(check(USER), { status: 401, message: 'the token is not known' });
    });

    it("are an end user's if authenticate returns an identity, whatever its claims are called", async () => {
      const auth = { id: 'ada', access: 'full' };
      assert.deepEqual(await check({}, () => auth), { access: 'user', auth, expires: Infinity });
      for (const refusal of [undefined, null])
        await assert.rejects(
          check({}, () => Promise.resolve(refusal)),
          { status: 401, message: /^log in, or send/ },
        );
    });

    it('are refused from the millisecond at which they expire', async () => {
      const expiring = (expires: number) => check(USER, () => ({ id: 'ada', expires }));
      assert.deepEqual(await expiring(START + 1), {
        access: 'user',
        auth: { id: 'ada' },
        expires: START + 1,
      });
      for (const expires of [START, NaN])
        await assert.rejects(expiring(expires), { status: 401, message: /has expired/ });
    });

    it('are refused from another site if the browser may have added them by itself', async () => {
      const elsewhere = { 'sec-fetch-site': 'cross-site' };
      const cookie = 'session=1';
      for (const headers of [{}, { cookie }, { ...USER, cookie }, { authorization: 'Basic YWRh' }])
        await assert.rejects(check({ ...elsewhere, ...headers }, ada), { status: 403 });
      assert.equal((await check({ ...elsewhere, ...USER }, ada)).access, 'user');
      assert.equal((await check({ ...elsewhere, ...OPERATOR, cookie }, ada)).access, 'full');
    });

    it('are refused with status 500 if authenticate returns something that is no identity', async () => {
      for (const verdict of [
        true,
        false,
        'ada',
        { id: '' },
        { id: 7 },
        { id: 'ada', expires: `${2 * START}` },
      ])
        await assert.rejects(
          check(USER, () => verdict),
          { status: 500 },
        );
    });

    describe('with an identity that is an instance of a class', () => {
      class User {
        id = 'ada';

        get expires(): number {
          return START + 1;
        }

        greet(): void {}
      }
      class Member extends User {
        get isBanned(): boolean {
          return true;
        }
      }

      it('are accepted if handlers receive all its claims', async () => {
        const user = Object.defineProperty(new User(), 'hidden', { value: 1 });
        const expected = { access: 'user', auth: { id: 'ada' }, expires: START + 1 };
        assert.deepEqual(await check(USER, () => user), expected);
        const own = Object.defineProperty(new Member(), 'isBanned', { get: () => false, enumerable: true });
        assert.deepEqual((await check(USER, () => own)).auth, { id: 'ada', isBanned: false });
      });

      for (const [claim, user] of [
        ['a getter of its class', new Member()],
        ['a hidden getter', Object.defineProperty(new User(), 'isBanned', { get: () => true })],
        ['an inherited value', Object.assign(Object.create({ isBanned: true }) as object, { id: 'ada' })],
      ] as const)
        it(`are refused if handlers would read ${claim} as undefined`, async () => {
          await assert.rejects(
            check(USER, () => user),
            { status: 500 },
          );
          assert.match(warnings.join(), /would lose isBanned/);
        });
    });

    it('are refused for good only if the error of authenticate has the status 401', async () => {
      const failing = (error: unknown) => check(USER, () => Promise.reject(error as Error));
      const error = new Error('the session is over');
      await assert.rejects(failing(Object.assign(error, { statusCode: 401 })), {
        status: 401,
        message: error.message,
      });
      assert.deepEqual(warnings, []);
      for (const other of [Object.assign(error, { statusCode: 403 }), undefined])
        await assert.rejects(failing(other), { status: 503, message: 'the credential cannot be checked' });
    });

    it('cannot be checked if authenticate has not answered after 10 s', async () => {
      let status: unknown;
      check(USER, () => new Promise(() => undefined)).catch(
        (error: { status: number }) => (status = error.status),
      );
      await pass(9999);
      assert.equal(status, undefined);
      await pass(1);
      assert.equal(status, 503);
      assert.match(warnings.join(), /no answer within 10000 ms/);
    });

    it('cause one warning a minute while authenticate fails', async () => {
      const authenticator = authenticatorWith(() => Promise.reject(new Error('no database')));
      const counts = [];
      for (const milliseconds of [0, 59_999, 1]) {
        await pass(milliseconds);
        await assert.rejects(authenticator.check(requestWith(USER)));
        counts.push(warnings.length);
      }
      assert.deepEqual(counts, [1, 1, 2]);
      assert.equal(warnings[0], 'COTERIE_W_HTTP_AUTHENTICATE: Error: no database');
    });
  });

  describe('of an open stream', () => {
    const CHANGED = 'the identity or its rights have changed';

    /** @param meanwhile runs after the request has been authenticated, and before its stream opens */
    async function open(
      headers: IncomingHttpHeaders,
      authenticate?: () => unknown,
      meanwhile?: (authenticator: Authenticator) => void,
    ) {
      const authenticator = authenticatorWith(authenticate);
      const request = requestWith(headers);
      const principal = await authenticator.check(request);
      meanwhile?.(authenticator);
      const grants = new Grants(authenticator);
      const ends: string[] = [];
      const release = grants.hold(request, principal, (reason) => ends.push((reason as Error).message));
      await pass(0);
      return { authenticator, grants, ends, release };
    }

    function replaceTokens(authenticator: Authenticator, lists: TokenLists): void {
      authenticator.credentials = { tokens: new Tokens(lists), authenticate: undefined };
    }

    for (const [change, lists, expected] of [
      ['is removed', {}, ['the token is not known']],
      ['becomes read-only', { read: TOKEN }, [CHANGED]],
      ['is restricted', { full: { token: TOKEN, only: ['kv.size'] } }, [CHANGED]],
      ['keeps its rights', { full: { token: TOKEN, operator: 'ada' } }, []],
    ] as const)
      it(`${expected.length > 0 ? 'end it' : 'keep it open'} if the token ${change}`, async () => {
        const { authenticator, grants, ends } = await open(OPERATOR);
        replaceTokens(authenticator, lists);
        await grants.recheck();
        assert.deepEqual(ends, expected);
      });

    it('end it if the token was removed while the stream was being opened', async () => {
      const { ends } = await open(OPERATOR, undefined, (authenticator) => replaceTokens(authenticator, {}));
      assert.deepEqual(ends, ['the token is not known']);
    });

    it("are checked every 10 s, and end it when one of the user's claims changes", async () => {
      let teams = ['sales'];
      const authenticate = mock.fn(() => ({ id: 'ada', teams: [...teams] }));
      const { ends } = await open(USER, authenticate);
      await pass(10_000);
      teams = [];
      await pass(9999);
      assert.deepEqual(ends, []);
      await pass(1);
      assert.deepEqual(ends, [CHANGED]);
      await pass(30_000);
      assert.equal(authenticate.mock.callCount(), 3);
    });

    it('end it at the moment when they expire, unless the session has been extended', async () => {
      let expires = START + 15_000;
      const extended = await open(USER, () => ({ id: 'ada', expires }));
      const short = await open(USER, () => ({ id: 'ada', expires: START + 5000 }));
      expires = START + 17_000;
      await pass(4999);
      assert.deepEqual(short.ends, []);
      await pass(1);
      assert.deepEqual(short.ends, ['the credential has expired']);
      await pass(5000);
      await pass(6999);
      assert.deepEqual(extended.ends, []);
      await pass(1);
      assert.deepEqual(extended.ends, ['the credential has expired']);
    });

    it('keep it open if they last longer than a timer can wait, or for ever', async () => {
      const user = await open(USER, () => ({ id: 'ada', expires: START + 365 * DAY_MS }));
      await pass(5000);
      user.release();
      const operator = await open(OPERATOR);
      await pass(30 * DAY_MS);
      assert.deepEqual([user.ends, operator.ends], [[], []]);
    });

    it('have ended it when a recheck resolves, even if the session store is slow', async () => {
      let user: object | undefined = { id: 'ada' };
      const { grants, ends } = await open(USER, () => new Promise(realImmediate).then(() => user));
      user = undefined;
      await grants.recheck();
      assert.deepEqual(ends, ['the token is not known']);
    });

    it('no longer matter once it has closed, even if a check is in progress', async () => {
      let user: object | undefined = { id: 'ada' };
      const { grants, ends, release } = await open(USER, () => user);
      user = undefined;
      const checked = grants.recheck();
      release();
      await checked;
      assert.deepEqual(ends, []);
    });
  });
});
