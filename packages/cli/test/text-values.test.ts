import assert from 'node:assert/strict';
import { bigintOf, booleanOf, dateOf, jsonOf, numberOf } from '../dist/data/text-values.js';

function refuses(read: (text: string) => unknown, texts: readonly string[], message: RegExp): void {
  for (const text of texts) assert.throws(() => read(text), { message }, text);
}

describe('A text that is read as a date', () => {
  it('is a day, or a time with a zone, in ISO 8601', () => {
    for (const [text, expected] of Object.entries({
      '2026-03-04': '2026-03-04T00:00:00.000Z',
      '2026-03-04T08:07Z': '2026-03-04T08:07:00.000Z',
      '2026-03-04 08:07:06 UTC': '2026-03-04T08:07:06.000Z',
      '2026-03-04t08:07:06.5z': '2026-03-04T08:07:06.500Z',
      '2026-03-04T08:07:06.123000+02': '2026-03-04T06:07:06.123Z',
      '2026-03-04T08:07+05:30': '2026-03-04T02:37:00.000Z',
      '2026-03-04T08:07-0330': '2026-03-04T11:37:00.000Z',
    }))
      assert.equal(dateOf(text).toISOString(), expected, text);
  });

  it('is refused in any other form, with the doubt that it leaves', () => {
    refuses(dateOf, ['03/04/2026', '3.4.26', '13-04-2026'], /which part is the day/);
    refuses(dateOf, ['46085', '1772611620.5'], /days, seconds or milliseconds/);
    refuses(
      dateOf,
      ['on 2026-03-04', '2026-03-04 at 8', '2026-03-04T08:07+2', '3/4/5', 'x3/4/26'],
      /not a date/,
    );
  });

  it('names a day, a time and a zone that exist', () => {
    assert.equal(dateOf('2028-02-29').getUTCDate(), 29);
    refuses(
      dateOf,
      ['2026-02-29', '2026-13-01', '2026-03-04T24:00Z', '2026-03-04T08:07+25'],
      /does not exist/,
    );
  });

  it('lacks its zone or loses digits only if the caller allows that', () => {
    refuses(dateOf, ['2026-03-04T08:07'], /no time zone/);
    assert.equal(dateOf('2026-03-04T08:07', { isUtc: true }).toISOString(), '2026-03-04T08:07:00.000Z');
    refuses(dateOf, ['2026-03-04T08:07:06.0001Z'], /more precise/);
    let cuts = 0;
    assert.equal(dateOf('2026-03-04T08:07:06.9999Z', { onCut: () => cuts++ }).getUTCMilliseconds(), 999);
    assert.equal(cuts, 1);
  });
});

describe('A text that is read as a number', () => {
  it('is a decimal number that a double holds exactly', () => {
    const texts = ['12', '+12', '-0012.50', '.5', '5.', '100', '000', '1e10', '1.5E-3', '1.234'];
    assert.deepEqual(
      texts.map((text) => numberOf(text)),
      [12, 12, -12.5, 0.5, 5, 100, 0, 1e10, 0.0015, 1.234],
    );
    refuses(numberOf, ['9007199254740993', '1e400', '0.1234567890123456789'], /would be rounded/);
  });

  it('is refused with a comma, a unit, or without a digit', () => {
    refuses(numberOf, ['19,99', '-1.234,5', ',5', '1,234,567.8'], /has a comma/);
    refuses(numberOf, ['', '.', '-', 'e5', '$5', '5 kg', '0x10', '$1,5', '1,5 kg', '1,'], /not a number/);
  });

  it('is refused if its point may group thousands, and only then', () => {
    const grouped = (text: string): number => numberOf(text, true);
    refuses(grouped, ['1.234', '-12.345', '+123.456'], /has a point/);
    for (const text of ['0.234', '1.23', '1.2345', '1234.567']) assert.equal(grouped(text), Number(text));
  });
});

describe('A text that is read as another type', () => {
  it('is a bigint if it has only a sign and digits, and at most 10,000 characters', () => {
    assert.deepEqual(['-12', '+7', '9'.repeat(10_000)].map(bigintOf), [-12n, 7n, 10n ** 10_000n - 1n]);
    refuses(bigintOf, ['', '1.5', '0x10', ' 1', '1 ', '9'.repeat(10_001)], /not a whole number/);
  });

  it('is a boolean only as a whole word', () => {
    for (const text of ['true', 'T', 'Yes', '1']) assert.equal(booleanOf(text), true);
    for (const text of ['FALSE', 'f', 'no', '0']) assert.equal(booleanOf(text), false);
    refuses(booleanOf, ['', 'untrue', 'today', '10', '01', 'none'], /not a boolean/);
  });

  it('is JSON only if it is plain data', () => {
    assert.deepEqual(jsonOf('{"a":[1,"b"]}'), { a: [1, 'b'] });
    refuses(jsonOf, ['a,b'], /not JSON/);
    refuses(jsonOf, ['{"__proto__":1}'], /cannot be stored/);
  });
});
