import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Agent, request, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { mock } from 'node:test';
import { FULL, OPTIONS, Site, counter } from './site.js';

const CONNECTIONS = 16;
/** A client begins to gather commands after 32 rounds. */
const ROUNDS = 150;

describe('A pool of connections that each write in a loop', function () {
  this.timeout(300_000);
  let site: Site;

  before(async () => (site = await Site.start(3, [counter])));
  afterEach(() => mock.timers.reset());
  after(() => site.close());

  it('runs each command once, and finishes while a test has faked the timers', async () => {
    const url = await site.serve(site.members[0]!.http(OPTIONS));
    const agent = new Agent({ keepAlive: true });
    const options = { agent, method: 'POST', headers: { authorization: `Bearer ${FULL}` } };
    const sums: number[] = [];
    // The callers finish at different times, so the last ones are held for callers that never return.
    const caller = async (at: number): Promise<void> => {
      for (let round = 0; round < ROUNDS + at; round++) {
        const sent = request(`${url}/counter/add`, options).end('["pool", 1]');
        sums.push(Number(await text(((await once(sent, 'response')) as [IncomingMessage])[0])));
      }
    };
    mock.timers.enable({ apis: ['setTimeout'] });
    await Promise.all(Array.from({ length: CONNECTIONS }, (_, at) => caller(at)));
    agent.destroy();
    assert.deepEqual(
      sums.sort((a, b) => a - b),
      sums.map((_, at) => at + 1),
    );
    assert.equal(await site.members[1]!.use(counter).sum('pool'), sums.length);
  });
});
