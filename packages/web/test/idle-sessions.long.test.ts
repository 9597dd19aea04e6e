import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { Prng } from '@coterie/testkit';
import { saveSession } from '../dist/engine/sessions.js';
import { bytesOf } from '../dist/engine/usage.js';
import { scratchTables } from './scratch-tables.js';

const SESSIONS = 1000;
const EVICTED = 200;
const IDS: Readonly<Record<string, (at: number) => string>> = {
  'decimal timestamps': (at) => `${1_700_000_000_000 + at * 977}`,
  'hexadecimal timestamps': (at) => (0x65a0_0000 + at * 53).toString(16),
  'random ids': (at) => createHash('sha256').update(`${at}`).digest('base64url'),
};

describe('The option evictIdle', () => {
  const test = scratchTables();

  for (const [name, idOf] of Object.entries(IDS))
    it(
      `evicts mostly from the longest idle half of the sessions with ${name}`,
      test((s) => {
        const prng = new Prng(1);
        Object.assign(s.rng, { below: (bound: number) => prng.below(bound) });
        s.limit = (SESSIONS * bytesOf(`s ${idOf(0)}`, '1')) / 0.55;
        for (let at = 0; at < SESSIONS + EVICTED; at++, s.now++)
          saveSession(s, `s ${idOf(at)}`, '1', 1e6, false, false, true);
        const evicted = [...Array(SESSIONS + EVICTED).keys()].filter(
          (at) => !s.sessions.has(`s ${idOf(at)}`),
        );
        const recent = evicted.filter((at) => at >= (SESSIONS + EVICTED) / 2).length;
        assert.ok(evicted.length >= EVICTED && recent <= EVICTED / 10, `${recent} of ${evicted.length}`);
      }),
    );

  it(
    'evicts sessions whose ids contain any characters',
    test((s) => {
      const prng = new Prng(1);
      Object.assign(s.rng, { below: (bound: number) => prng.below(bound) });
      s.limit = (20 * bytesOf('s aaaa', '1')) / 0.55;
      const parts = ['', 'a', '~', '\t', '\0', 'é', '😀', '😁'];
      for (const a of parts)
        for (const b of parts) saveSession(s, `s ${a}${b}`, '1', 1e6, false, false, true);
      assert.ok(s.sessions.size < 25 && s.sessions.has('s 😁😁'), `${s.sessions.size}`);
    }),
  );
});
