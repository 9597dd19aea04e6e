import assert from 'node:assert/strict';
import { SAMPLED, fingerprint, fingerprintOfSample } from '../dist/replication/fingerprint.js';

describe('the fingerprint of a state', () => {
  it('ignores the order of items, keys and serialised text', () => {
    assert.equal(fingerprint([{ a: 1, b: ['x', 'y'] }, 2n]), fingerprint([2n, { b: ['y', 'x'], a: 1 }]));
    assert.equal(fingerprint('{"a":1,"b":2}'), fingerprint('{"b":2,"a":1}'));
    assert.equal(fingerprint(Buffer.from('ab')), fingerprint(Buffer.from('ba')));
  });

  it('tells values apart that have changed their keys, and duplicates', () => {
    const states = [
      [
        ['a', 1],
        ['b', 2],
      ],
      [
        ['a', 2],
        ['b', 1],
      ],
      { a: 1, b: 2 },
      { a: 2, b: 1 },
      [1, 1],
      [2, 2],
      [],
      ['ab'],
      ['ba'],
      [0.1 + 0.2],
      [0.3],
    ];
    assert.equal(new Set(states.map(fingerprint)).size, states.length);
  });
});

describe('the fingerprint of a sample', () => {
  it('visits a bounded number of values, and reaches each one within some phases', () => {
    let visits = 0;
    const row = (value: number) => ({
      get value() {
        return (visits++, value);
      },
    });
    const state = { count: 1, rows: new Map(Array.from({ length: 20_000 }, (_, n) => [`k${n}`, row(n)])) };
    const phases = Array.from({ length: 14 }, (_, phase) => phase);
    const before = phases.map((phase) => fingerprintOfSample(state, phase));
    assert.ok(visits / phases.length < SAMPLED / 16, `${visits} visits`);
    state.rows.set('k12345', row(0));
    assert.equal(phases.filter((phase) => fingerprintOfSample(state, phase) !== before[phase]).length, 1);
  });

  it('ends for a state with cycles', () => {
    const state: Record<string, unknown> = {};
    state['left'] = state['right'] = state;
    assert.equal(fingerprintOfSample(state, 0), fingerprintOfSample(state, 1));
  });
});
