import assert from 'node:assert/strict';
import { value } from '@coterie/contract';
import { MemoryDatabase } from '../dist/database/database.js';

describe('A key of the runtime database', () => {
  function stored(key: string): unknown {
    const database = new MemoryDatabase(assert.ifError);
    database.redact = (text) => text.replace('hunter2', '(redacted)');
    database.set(key, value.string('a hunter2'));
    return database.get(key)?.value;
  }

  it('is redacted if it holds a message for operators', () => {
    const keys = ['problem.pg', 'state.problem.pg.a', 'state.waiting', 'state.discarded'];
    for (const key of [...keys, 'services.pg.held', 'services.pg.failure'])
      assert.equal(stored(`runtime.${key}`), 'a (redacted)', key);
  });

  it('is never altered if it holds data, even under a similar name', () => {
    for (const key of ['cluster.runtime.problem.pg', 'runtime.problems', 'runtime.services.pg.failures'])
      assert.equal(stored(key), 'a hunter2', key);
  });

  it('is not redacted before the node knows its secrets, nor if its value is no text', () => {
    const database = new MemoryDatabase(assert.ifError);
    database.set('runtime.problem.a', value.string('early'));
    database.redact = () => '(redacted)';
    database.set('runtime.problem.b', value.u32(5));
    assert.deepEqual(
      ['a', 'b'].map((name) => database.get(`runtime.problem.${name}`)?.value),
      ['early', 5],
    );
  });

  it("is protected if it lists a plugin's settings", () => {
    const database = new MemoryDatabase(assert.ifError);
    assert.deepEqual(
      ['runtime.settings.pg', 'runtime.settings2'].map((key) => database.readOnly(key)),
      [true, false],
    );
  });
});
