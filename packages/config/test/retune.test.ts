import assert from 'node:assert/strict';
import { value } from '@coterie/contract';
import { retune } from '../dist/runtime-keys.js';
import { MemoryDatabase } from '@coterie/observe';
import { loaded, threeNodes, totemWith } from './files.js';

describe('retune', () => {
  const configuration = loaded(totemWith('token: 1000') + threeNodes);
  const database = (): MemoryDatabase => {
    const held = new MemoryDatabase((error) => assert.fail(String(error)));
    for (const [key, typed] of configuration.keys) held.set(key, typed);
    return held;
  };

  it('gives what was loaded while nothing has changed', () => {
    const result = retune(configuration, database());
    assert.ok('keys' in result);
    assert.deepEqual(result.configuration.totem, configuration.totem);
    for (const [key, typed] of result.keys) assert.deepEqual(typed, configuration.keys.get(key), key);
  });

  it('follows what clients set, and falls back to defaults for what they delete', () => {
    const changed = database();
    changed.set('totem.token', value.u32(2000));
    changed.set('totem.cancel_token_hold_on_retransmit', value.string('yes'));
    let result = retune(configuration, changed);
    assert.ok('keys' in result);
    const { totem } = result.configuration;
    assert.deepEqual([totem.token, totem.consensus, totem.cancelTokenHoldOnRetransmit], [2650, 3180, true]);
    assert.deepEqual(result.keys.get('runtime.config.totem.token'), value.u32(2650));
    changed.delete('totem.token');
    result = retune(configuration, changed);
    assert.ok('keys' in result);
    assert.equal(result.configuration.totem.token, 3650);
    changed.set('totem.token', value.string('5000'));
    result = retune(configuration, changed);
    assert.equal('keys' in result && result.configuration.totem.token, 3650);
  });

  it('says why a change cannot be used', () => {
    const changed = database();
    changed.set('totem.join', value.u32(5));
    changed.set('totem.window_size', value.u32(20_000));
    const result = retune(configuration, changed);
    assert.ok('faults' in result);
    assert.match(result.faults.join(), /totem.join is 5 ms.*totem.window_size is 20000/);
  });

  it('lets a node that sends alone send more, unless the file says how many or its packets are long', () => {
    for (const [settings, expected] of [
      [[], 33],
      [['window_size: 100'], 83],
      [['window_size: 20'], 17],
      [['max_messages: 17'], 17],
      [['netmtu: 9000'], 28],
    ] as const) {
      const { totem } = loaded(totemWith(...settings) + threeNodes);
      assert.equal(totem.maxMessagesAlone, expected, settings.join());
    }
  });

  it('lets the ring adapt miss_count_const unless the file sets it, even to its default', () => {
    for (const [settings, expected] of [
      [[], true],
      [['miss_count_const: 0'], true],
      [['miss_count_const: 5'], false],
    ] as const) {
      const { totem } = loaded(totemWith(...settings) + threeNodes);
      assert.deepEqual([totem.missCountConst, totem.adaptsMissCount], [5, expected], settings.join());
    }
  });

  it('lets all messages leave behind the token, unless the members request them at once or the file says otherwise', () => {
    for (const [settings, expected] of [
      [[], 17],
      [['max_messages: 50'], 50],
      [['accelerated_window: 0'], 0],
      [['miss_count_const: 1'], 0],
      [['miss_count_const: 1', 'accelerated_window: 5'], 0],
    ] as const) {
      const { totem } = loaded(totemWith(...settings) + threeNodes);
      assert.equal(totem.acceleratedWindow, expected, settings.join());
    }
  });
});
