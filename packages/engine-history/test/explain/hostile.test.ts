import assert from 'node:assert/strict';
import { Prng } from '@coterie/testkit';
import { readHistory } from '@coterie/sdk/history';
import { explain } from '../../dist/explain/explain.js';
import { recordText } from '../../dist/explain/record-text.js';

const HISTORIES = 500;
const NODES = 3;

/** Some are possible, and some are not. */
const numbers = [0, 1, 2, 3, 4, 9.5, -1, 1000, 30_000, 1e6, 2 ** 32, 8.64e15, -8.64e15];
const words = ['', '1.4', '1.8', 'none', 'the token was lost', 'the key differs', '__proto__', '\u001b[31m'];

/** A history whose records have the right types, and mean nothing. */
function nonsense(node: number, random: Prng): string {
  const number = () => random.pick(numbers);
  const word = () => random.pick(words);
  const nodes = () => Array.from({ length: random.below(5) }, number);
  const counts = () => Object.fromEntries(nodes().map((each) => [each, number()]));
  const kinds: readonly (() => object)[] = [
    () => ({ kind: 'start' }),
    () => ({
      kind: 'left',
      ring: word(),
      members: nodes(),
      why: word(),
      age: number(),
      sentTo: number(),
      resent: number(),
    }),
    () => ({
      ...{ kind: 'ring', ring: word(), members: nodes(), left: nodes(), joined: nodes() },
      ...{ rounds: number(), took: number(), sent: number(), heard: counts() },
    }),
    () => ({ kind: 'search', rounds: number(), sent: number(), heard: counts() }),
    () => ({ kind: 'synchronised', took: number(), resent: number() }),
    () => ({ kind: 'quorum', quorate: random.chance(0.5), why: word() }),
    () => ({ kind: 'link', link: number(), peer: number(), down: random.chance(0.5), why: word() }),
    () => ({ kind: 'stall', time: number() }),
    () => ({ kind: 'disk', time: number() }),
    () => ({ kind: 'goodbye', from: number() }),
    () => ({ kind: 'asked', why: word() }),
    () => ({ kind: 'end', how: word(), why: word() }),
    () => ({ kind: 'gap', records: number(), why: word() }),
  ];
  const owner = {
    kind: 'node',
    format: 1,
    node,
    cluster: '',
    names: { 1: word() },
    settings: { token: word() },
  };
  const records = Array.from({ length: random.below(30) }, () => random.pick(kinds)());
  return [owner, ...records]
    .map((record, i) =>
      JSON.stringify({ at: random.chance(0.9) ? i * 1000 : number(), up: number(), ...record }),
    )
    .join('\n');
}

describe('A history that makes no sense', () => {
  it('still has a verdict, and words for each record', () => {
    const random = new Prng(1);
    let verdicts = 0;
    for (let i = 0; i < HISTORIES; i++) {
      const histories = Array.from({ length: NODES }, (_, n) => readHistory(nonsense(n + 1, random), n + 1));
      for (const { records, names, damaged } of histories) {
        assert.equal(damaged, 0);
        for (const record of records) recordText(record, names);
      }
      const verdict = explain(histories[0]!, histories.slice(1));
      if (verdict === undefined) continue;
      verdicts++;
      assert.ok(verdict.title !== '' && verdict.summary !== '' && verdict.advice !== '');
    }
    assert.ok(verdicts > HISTORIES / 2, `${verdicts} verdicts`);
  });
});
