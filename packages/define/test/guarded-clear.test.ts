import assert from 'node:assert/strict';
import { mayHaveTakenEffect } from '@coterie/sdk/client';
import { defineEngine, event, table } from '@coterie/sdk/define';
import { started } from './defined-engines.js';

/** A command deletes fewer rows than these itself, and leaves the others to later records. */
const ROWS = 1100;

const club = defineEngine({
  name: 'club',
  tables: { members: table<true>(), notes: table<true>() },
  events: { said: event<string>() },
  expose: {
    events: { said: true },
    guard({ members, auth }) {
      if (!members.has(auth.id)) throw new Error('no member');
    },
  },
  commands: {
    fill({ members, notes }) {
      for (let at = 0; at < ROWS; at++) for (const rows of [members, notes]) rows.set(`user ${at}`, true);
    },
    clear(context, name: 'members' | 'notes') {
      context[name].clear();
      context.emit('said', 'cleared');
    },
  },
});

describe("An end user's subscription during a large clear", () => {
  async function heardAfterClearing(name: 'members' | 'notes'): Promise<unknown[]> {
    const c = await started([club], { nodes: 1 });
    const client = c.use(club);
    await client.fill();
    const heard: unknown[] = [];
    client.withOptions({ auth: { id: 'user 999' } }).on(
      'said',
      (text) => heard.push(text),
      (error) => heard.push(error.message, mayHaveTakenEffect(error)),
    );
    await c.run(500);
    await client.clear(name);
    await c.run(2000);
    return heard;
  }

  it('ends without an event if the guard has read the table', async () => {
    assert.deepEqual(await heardAfterClearing('members'), ['no member', false]);
  });

  it('continues if the guard has read another table', async () => {
    assert.deepEqual(await heardAfterClearing('notes'), ['cleared']);
  });
});
