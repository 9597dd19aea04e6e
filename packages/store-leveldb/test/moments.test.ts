import assert from 'node:assert/strict';
import { LATEST, momentOf, momentText } from '../dist/reading/moments.js';

describe('A time that an operator gives', () => {
  const NOW = Date.parse('2030-07-01T15:00:00+02:00');
  const zone = process.env['TZ'];
  const utc = (text: string, now = NOW): string => new Date(momentOf(text, now)).toISOString();

  before(() => (process.env['TZ'] = 'Europe/Oslo'));
  after(() => (zone === undefined ? delete process.env['TZ'] : (process.env['TZ'] = zone)));

  it('is local unless it has a zone, or is an age', () => {
    assert.equal(utc('14:05'), '2030-07-01T12:05:00.000Z');
    assert.equal(utc(' 9:05:07.25 '), '2030-07-01T07:05:07.250Z');
    assert.equal(utc('2030-01-31 14:05'), '2030-01-31T13:05:00.000Z');
    assert.equal(utc('2030-01-31t14:05z'), '2030-01-31T14:05:00.000Z');
    assert.equal(utc('2030-01-31T14:05-03:30'), '2030-01-31T17:35:00.000Z');
    assert.equal(utc('90s'), '2030-07-01T12:58:30.000Z');
    assert.equal(utc('1d'), '2030-06-30T13:00:00.000Z');
    assert.equal(momentOf('latest'), LATEST);
  });

  it('is printed with its zone, in a form that is read again', () => {
    assert.equal(momentText(NOW + 7), '2030-07-01T15:00:00.007+02:00');
    assert.equal(momentOf(momentText(NOW + 7)), NOW + 7);
  });

  it('is refused if daylight saving repeats or skips it, but not a minute away from that', () => {
    const twice = /occurs twice.*02:30:00.000\+02:00 or .*02:30:00.000\+01:00/;
    assert.throws(() => momentOf('2030-10-27T02:30'), twice);
    assert.throws(() => momentOf('02:30', Date.parse('2030-10-27T12:00Z')), twice);
    assert.throws(() => momentOf('2030-03-31T02:30'), /does not exist/);
    assert.equal(utc('2030-10-27T01:59'), '2030-10-26T23:59:00.000Z');
    assert.equal(utc('2030-10-27T03:00'), '2030-10-27T02:00:00.000Z');
    assert.equal(utc('2030-10-27T02:30+01:00'), '2030-10-27T01:30:00.000Z');
  });

  it('is refused if it has yet to come today, instead of being taken for yesterday', () => {
    assert.throws(() => momentOf('15:01', NOW), /in the future.*write 2030-06-30T15:01:00/);
  });

  it('is refused if it is malformed', () => {
    const texts = [
      '',
      '14',
      '25:00',
      '24:00',
      '14:60',
      '14:05Z',
      '2030-01-31',
      '2030-02-30T10:00',
      '10M',
      '2 pm',
    ];
    for (const text of texts) assert.throws(() => momentOf(text, NOW), /is not a time/, text);
  });
});
