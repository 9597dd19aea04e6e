import assert from 'node:assert/strict';
import type { IncomingHttpHeaders } from 'node:http';
import { Origins } from '../dist/access/origins.js';
import { requestWith, responseTo } from './requests.js';

const SHOP = 'https://shop.example';
const LOOKALIKES = [
  `${SHOP}.other.example`,
  `${SHOP}:8443`,
  'http://shop.example',
  'https://a.shop.example',
  'null',
];

describe('The option "origins"', () => {
  function cors(origins: string[], headers: IncomingHttpHeaders, method?: string, vary?: string) {
    const response = responseTo(requestWith(headers, method));
    if (vary !== undefined) response.setHeader('vary', vary);
    const isAnswered = new Origins(origins).applyCors(response.req, response);
    assert.equal(response.writableEnded, isAnswered);
    return { isAnswered, status: response.statusCode, headers: { ...response.getHeaders() } };
  }

  function isForged(headers: IncomingHttpHeaders, origins?: string[]): boolean {
    try {
      new Origins(origins).refuseForgery(requestWith({ host: 'api.example', ...headers }));
      return false;
    } catch (error) {
      assert.equal((error as { status?: number }).status, 403);
      return true;
    }
  }

  it('takes only origins, without a path or a wildcard in the name', () => {
    for (const text of [
      'shop.example',
      'localhost:3000',
      'file:///',
      `${SHOP}/a`,
      'https://*.shop.example',
      '',
    ])
      assert.throws(() => new Origins([text]), { name: 'TypeError', message: /is no origin/ }, text);
    assert.equal(isForged({ origin: SHOP }, ['HTTPS://Shop.example:443/']), false);
  });

  it('lets the pages of a listed origin read answers, also with cookies', () => {
    assert.deepEqual(cors([SHOP], { origin: SHOP }).headers, {
      'access-control-allow-origin': SHOP,
      'access-control-allow-credentials': 'true',
      'access-control-expose-headers': 'retry-after, coterie-user',
      vary: 'Origin',
    });
    assert.equal(cors([SHOP], { origin: SHOP }, 'GET', 'Accept').headers['vary'], 'Accept, Origin');
  });

  it('gives nothing to an origin that only resembles a listed one', () => {
    for (const origin of LOOKALIKES) {
      assert.deepEqual(cors([SHOP], { origin }), { isAnswered: false, status: 200, headers: {} }, origin);
      assert.equal(isForged({ origin }, [SHOP]), true, origin);
    }
  });

  it('lets any page read answers if it has *, but never with cookies', () => {
    const { headers } = cors(['*'], { origin: SHOP });
    assert.equal(headers['access-control-allow-origin'], SHOP);
    assert.equal(headers['access-control-allow-credentials'], undefined);
    assert.equal(isForged({ origin: SHOP }, ['*']), true);
    assert.deepEqual(cors(['*'], {}).headers, {});
  });

  it('answers a preflight request, and leaves all other requests to be authenticated', () => {
    const preflight = { origin: SHOP, 'access-control-request-method': 'POST' };
    const { isAnswered, status, headers } = cors([SHOP], preflight, 'OPTIONS');
    assert.deepEqual([isAnswered, status, headers['access-control-allow-methods']], [true, 204, 'GET, POST']);
    assert.equal(cors([SHOP], preflight, 'POST').isAnswered, false);
    assert.equal(cors([SHOP], { origin: SHOP }, 'OPTIONS').isAnswered, false);
    assert.equal(cors([], preflight, 'OPTIONS').isAnswered, false);
  });

  it('is not needed if the browser says that the request comes from the same origin or from the user', () => {
    const sites = ['same-origin', 'none', 'same-site', 'cross-site'];
    const verdicts = sites.map((site) => isForged({ 'sec-fetch-site': site, origin: 'http://api.example' }));
    assert.deepEqual(verdicts, [false, false, true, true]);
    assert.equal(isForged({ 'sec-fetch-site': 'cross-site', origin: SHOP }, [SHOP]), false);
  });

  it('is not needed over plain HTTP if the page has exactly the host of the request', () => {
    for (const header of ['origin', 'referer']) {
      assert.equal(isForged({ [header]: 'http://api.example' }), false);
      for (const page of ['http://api.example:8080', 'http://api.example.other.example', 'null'])
        assert.equal(isForged({ [header]: page }), true, page);
    }
    assert.equal(isForged({ origin: SHOP, referer: 'http://api.example/' }), true);
  });

  it('is not needed by a program, but a browser that hides its page is refused', () => {
    assert.equal(isForged({}), false);
    assert.equal(isForged({ 'user-agent': 'curl/8.5.0' }), false);
    assert.equal(isForged({ 'user-agent': 'Mozilla/5.0 (X11; Linux x86_64)' }), true);
  });
});
