import assert from 'node:assert/strict';
import { defineEngine, table, type EngineClient } from '@coterie/sdk/define';
import { SimulatedArchive } from './simulated-archive.js';

type Lease = { since: number; until: number };
const HOUR = 3_600_000;

const codeWith = (field: keyof Lease) =>
  defineEngine({
    name: 'db',
    tables: { leases: table<Lease>().expires(field, 'ended'), endings: table<number>() },
    internal: { ended: ({ endings }, key: string) => void endings.set(key, (endings.get(key) ?? 0) + 1) },
    commands: {
      take: ({ leases, now }, key: string, ms: number) =>
        void leases.set(key, { since: now, until: now + ms }),
      drop: ({ leases }, key: string) => leases.delete(key),
    },
    queries: { all: ({ leases, endings }) => [[...leases.keys()], Object.fromEntries(endings)] },
  });
const RIGHT = codeWith('until');

describe('coterie undo and rows that expire', function () {
  this.timeout(300_000);
  let site: SimulatedArchive;
  let db: EngineClient<typeof RIGHT>;
  let since: string;

  beforeEach(async () => {
    site = await SimulatedArchive.start(RIGHT);
    db = site.c.use(RIGHT, 1, { timeout: 60_000 });
    await db.take('long', HOUR);
    await db.take('short', 3000);
    since = await site.mark();
  });
  afterEach(() => site.stop());

  async function holds(keys: string[], endings: object): Promise<void> {
    await site.c.run(4000);
    assert.deepEqual(await db.all(), [keys, endings]);
  }

  it('lists an expiry, and does not put back a row that would expire again', async () => {
    await holds(['long'], { short: 1 });
    const [expiry, ...others] = await site.changes({ command: '$expire' });
    assert.deepEqual([expiry!.key, expiry!.after, others], ['short', undefined, []]);
    assert.equal(await site.undo({ id: expiry!.id }), false);
    assert.match(site.output, /Leaving 1 row deleted that would expire again at once:\n {2}leases "short"/);
    await holds(['long'], { short: 1 });
  });

  it('takes back a period in which a call has brought an expiry forward', async () => {
    await db.take('long', 100);
    await holds([], { long: 1, short: 1 });
    assert.equal(await site.undo({ since }), true, site.output);
    await holds(['long'], { short: 1 });
  });

  it('takes back the expiry that a call has caused, and leaves other calls and expiries alone', async () => {
    await db.take('long', 100);
    const [mistake] = await site.changes({ since, command: 'take' });
    await db.take('other', HOUR);
    await holds(['other'], { long: 1, short: 1 });
    assert.equal(await site.undo({ id: mistake!.id }), true, site.output);
    await holds(['long', 'other'], { long: 1, short: 1 });
  });

  it('leaves a call alone whose row would have expired without it', async () => {
    await db.take('short', 2000);
    await holds(['long'], { short: 1 });
    assert.equal(await site.undo({ since, command: 'take' }), false);
    assert.match(site.output, /was changed since by .*\$expire/);
    await holds(['long'], { short: 1 });
  });

  it('lets a row expire whose time has passed since its deletion', async () => {
    await db.drop('short');
    await holds(['long'], {});
    assert.equal(await site.undo({ since, command: 'drop' }), true, site.output);
    await holds(['long'], { short: 1 });
  });

  it('puts back the rows that a wrong field has deleted, once the code is corrected', async () => {
    await site.deploy(codeWith('since'));
    await holds([], { long: 1, short: 1 });
    await site.deploy(RIGHT);
    await db.take('new', HOUR);
    assert.equal(await site.undo({ since, command: '$expire' }), false);
    await holds(['long', 'new'], { long: 1, short: 1 });
  });
});
