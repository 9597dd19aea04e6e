import assert from 'node:assert/strict';
import { defineEngine } from '@coterie/sdk/define';
import { Validator } from '@seriousme/openapi-schema-validator';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { z } from 'zod';
import { FULL, Site } from './site.js';

const ADA = { age: '36', card: '1234', at: new Date(0), passwordHash: 'x' };
const Shown = z.object({
  age: z.string().transform(Number).pipe(z.number()),
  card: z.string().transform((digits) => ({ last: digits.slice(-2) })),
  at: z.date(),
  role: z.string().default('guest'),
});

const people = defineEngine({
  name: 'people',
  tables: {},
  expose: { calls: ['me', 'nickname', 'title', 'plain'] },
  returns: {
    me: Shown,
    nickname: z.string().optional(),
    title: z.string().default('none'),
    plain: { type: 'object', properties: { age: { type: 'string' } } },
  },
  commands: {},
  queries: { me: () => ADA, nickname: () => undefined, title: () => undefined, plain: () => ADA },
});

describe('the OpenAPI document of an engine whose results are transformed', function () {
  this.timeout(60_000);
  let site: Site;
  let url: string;

  before(async () => {
    site = await Site.start(1, [people]);
    const options = { engines: [people], tokens: { full: FULL }, authenticate: () => ({ id: 'ada' }) };
    url = await site.serve(site.members[0]!.http(options));
  });
  after(() => site.close());

  async function get(path: string, token: string): Promise<Record<string, unknown>> {
    const response = await fetch(url + path, { headers: { authorization: `Bearer ${token}` } });
    assert.equal(response.status, 200);
    return (await response.json()) as Record<string, unknown>;
  }

  it('describes to end users and to operators what each of them receives', async () => {
    const verdicts: Record<string, string[]> = {};
    const callers = Object.entries({ user: 'ada', operator: FULL });
    for (const [reader, readerToken] of callers) {
      const document = await get('/openapi.json', readerToken);
      assert.deepEqual(await new Validator().validate(structuredClone(document)), { valid: true });
      const ajv = new Ajv2020({ strict: false, validateFormats: false }).addSchema(document, 'api');
      for (const [caller, token] of callers) {
        const fitting: string[] = (verdicts[`${reader} reads about ${caller}`] = []);
        for (const query of people.queries) {
          const result = await get(`/people/${query}`, token);
          if (ajv.validate(`api#/components/schemas/people.${query}.result`, result)) fitting.push(query);
        }
      }
    }
    assert.deepEqual(verdicts, {
      'user reads about user': ['me', 'nickname', 'title', 'plain'],
      'user reads about operator': ['nickname', 'plain'],
      'operator reads about user': ['nickname', 'title', 'plain'],
      'operator reads about operator': ['me', 'nickname', 'title', 'plain'],
    });
  });
});
