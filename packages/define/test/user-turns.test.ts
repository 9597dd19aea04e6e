import assert from 'node:assert/strict';
import { checkIdentity, defineEngine, table } from '@coterie/sdk/define';
import { FairQueue } from '../dist/handlers/fair-queue.js';
import { answered } from '../dist/handlers/query-job.js';
import { withIdentity } from '../dist/wire/index.js';
import { started } from './defined-engines.js';

const files = defineEngine({
  name: 'files',
  tables: { rows: table<string>() },
  expose: { calls: ['read'] },
  schemas: { read: [true] },
  commands: {},
  queries: { read: (_, chars: number) => '.'.repeat(chars) },
});

describe('the large results of an end user', () => {
  const megabyte = answered('.'.repeat(1_000_000));
  let now: number;
  let queue: FairQueue<string>;
  const add = (id: string): void =>
    queue.add(id, withIdentity(id === 'program' ? undefined : checkIdentity({ id }), 'j["read"]'));

  function read(id: string, megabytes: number): void {
    for (let left = megabytes; left > 0; left--) {
      add(id);
      queue.remove(id, megabyte);
    }
  }

  beforeEach(() => {
    now = 0;
    queue = new FairQueue(() => now);
  });

  it('delay only that user', () => {
    read('ann', 1);
    read('eve', 3);
    read('program', 10);
    add('eve');
    assert.equal(queue.delayMs, 100);
    add('ann');
    add('program');
    assert.deepEqual([queue.delayMs, ...queue], [0, 'ann', 'program']);
    now += 100;
    assert.deepEqual([...queue], ['eve', 'ann', 'program']);
  });

  it('have no limit once the others have been silent for a minute', () => {
    read('ann', 1);
    now += 61_000;
    read('eve', 100);
    add('eve');
    assert.deepEqual([...queue], ['eve']);
  });

  it('all arrive, at 10 MB a second', async () => {
    const c = await started([files]);
    const client = c.use(files);
    await client.withOptions({ auth: { id: 'ann' } }).read(1);
    const began = c.now;
    for (let count = 0; count < 14; count++) await client.withOptions({ auth: { id: 'eve' } }).read(990_000);
    assert.ok(c.now - began > 13 * 99 - 200, `${c.now - began} ms`);
  });
});
