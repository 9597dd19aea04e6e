import assert from 'node:assert/strict';
import { deployed } from './defined-engines.js';
import { addressOf, deskOf, toEmail } from './desk.js';

describe('the build of an index on a migrated field', () => {
  it('does not pause between its records when only the last member has the new code', async () => {
    const [first, second] = [deskOf('mail'), deskOf('email', { migrations: [toEmail] })];
    const { c, install } = await deployed(first);
    await c.use(first).fill(0, 3000);
    await install(second, [3]);
    const began = c.now;
    assert.deepEqual(await c.use(second, 3).find(addressOf(2999)), [2999]);
    assert.ok(c.now - began < 1500, `${c.now - began} ms of virtual time`);
  });
});
