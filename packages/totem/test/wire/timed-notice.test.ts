import assert from 'node:assert/strict';
import { decodeTimedNotice, encodeTimedNotice, Notice, TIMED_NOTICE_SIZE } from '@coterie/totem/internal';

describe('A timed notice', () => {
  // Release 0.1.8 has encoded these bytes.
  for (const [name, fields, hex] of [
    [
      'grant',
      { askedAt: 1029, milliseconds: 480 },
      '70c0030500020000000000000002000000000000000000000047726e740000000000149040e0010000',
    ],
    [
      'reservation',
      { sequence: 1029, milliseconds: 480 },
      '70c00305000200000000000000020000000000000000000000527372760000000000149040e0010000',
    ],
  ] as const)
    it(`carries a ${name} in the same bytes as in release 0.1.8`, () => {
      const view = new DataView(new ArrayBuffer(TIMED_NOTICE_SIZE));
      encodeTimedNotice(Notice[name], 2, fields, view, 0);
      assert.equal(Buffer.from(view.buffer).toString('hex'), hex);
      assert.deepEqual(decodeTimedNotice(view, 0, TIMED_NOTICE_SIZE), fields);
    });
});
