import assert from 'node:assert/strict';
import { noSuchRow, valueOfWord } from '../dist/data/words.js';

const messageFor = async (word: string): Promise<string> => noSuchRow('days', word, await valueOfWord(word));

describe('The message for a key that a table lacks', () => {
  it('gives a notation that yields the Date, if the key looks like one', async () => {
    const [, notation = ''] = /for the Date, write '(.*)'/.exec(await messageFor('2030-01-31T12:00Z')) ?? [];
    assert.deepEqual(await valueOfWord(notation), new Date('2030-01-31T12:00Z'));
  });

  it('gives no advice for an ordinary string', async () => {
    assert.equal(await messageFor('monday'), 'days has no row monday');
  });
});
