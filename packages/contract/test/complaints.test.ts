import assert from 'node:assert/strict';
import type { Clock, Logger } from '../dist/index.js';
import { Complaints } from '../dist/transport-parts/index.js';

describe('complaints', () => {
  it('come once a minute for each topic, the message being one, until they are cleared', () => {
    let now = 5;
    const said: string[] = [];
    const log = { warn: (message: string) => said.push(message) } as unknown as Logger;
    const complaints = new Complaints(log, { now: () => now } as Clock);
    const warned = [
      complaints.warn('3 lost', 'loss'),
      complaints.warn('4 lost', 'loss'),
      complaints.warn('no way'),
      complaints.warn('no way'),
    ];
    assert.deepEqual(warned, [true, false, true, false]);
    now += 59_999;
    assert.equal(complaints.warn('5 lost', 'loss'), false);
    now += 1;
    assert.equal(complaints.warn('6 lost', 'loss'), true);
    complaints.clear();
    assert.equal(complaints.warn('7 lost', 'loss'), true);
    assert.deepEqual(said, ['3 lost', 'no way', '6 lost', '7 lost']);
  });

  it('count what they have suppressed, separately for each topic', () => {
    const lines: string[] = [];
    let now = 0;
    const warn = (text: string, { before = 0 } = {}) => void lines.push(`${text} ${before}`);
    const complaints = new Complaints({ warn } as unknown as Logger, { now: () => now } as Clock);
    for (; now < 90_000; now += 1000) {
      complaints.warn(`full at ${now}`, 'full');
      if (now === 5000) complaints.warn('refused');
    }
    assert.deepEqual(lines, ['full at 0 0', 'refused 0', 'full at 60000 59']);
  });

  it('log at most 256 topics a minute', () => {
    let now = 0;
    const complaints = new Complaints(
      { warn: () => undefined } as unknown as Logger,
      { now: () => now } as Clock,
    );
    const logged = () =>
      Array.from({ length: 2000 }, (_, i) => complaints.warn(`${now} ${i}`)).filter(Boolean).length;
    assert.equal(logged(), 256);
    now += 60_000;
    assert.equal(logged(), 256);
  });
});
