import assert from 'node:assert/strict';
import { encodeValue } from '../dist/codec/check.js';
import { decoded } from '../dist/replication/decoding.js';
import { Flag, isOutdatedReport, REPORT, Report } from '../dist/replication/report.js';

const COMMON = {
  ring: { representative: 1, sequence: 9 },
  incarnation: 7,
  saved: 0,
  listed: [1, 2, 3],
  version: [],
  config: [],
};

describe('A report', () => {
  // Release 0.1.9 has encoded these bytes.
  const cases: [label: string, report: Report, hex: string][] = [
    [
      'the wall clock',
      { ...COMMON, flags: Flag.quorate, wall: 1_234_567_890_123 },
      '0100000000000000090000000000000007000000010000000000000000000000cb04fb711f01000000000000000000000300000000000000010000000200000003000000',
    ],
    [
      'the former id of a member that has moved',
      { ...COMMON, flags: Flag.quorate | Flag.moved, wall: 0, formerId: 1001 },
      '0100000000000000090000000000000007000000010000010000000000000000e90300000000000000000000000000000300000000000000010000000200000003000000',
    ],
  ];
  for (const [label, report, hex] of cases)
    it(`carries ${label} in the same bytes as in release 0.1.9`, () => {
      assert.equal(Buffer.from(encodeValue(Report, report, 'a report')).toString('hex'), hex);
      assert.deepEqual(decoded(Report, Buffer.from(hex, 'hex')), report);
    });

  it('leaves bit 30 of its flags free for a later extension', () =>
    assert.deepEqual(
      Object.entries(Flag).filter(([, flag]) => flag >= 2 ** 30),
      [],
    ));

  it('is outdated if it lacks any of the flags that release 0.1.9 always sets', () => {
    const always = [14, 15, 17, 20, 21, 25].map((bit) => 2 ** bit);
    const flags = always.reduce((sum, flag) => sum | flag, Flag.quorate);
    assert.equal(isOutdatedReport(REPORT, { flags }), false);
    for (const flag of always) assert.equal(isOutdatedReport(REPORT, { flags: flags ^ flag }), true);
    assert.equal(isOutdatedReport(REPORT - 1, { flags: 0 }), false);
  });
});
