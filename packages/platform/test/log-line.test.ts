import assert from 'node:assert/strict';
import { pretending } from '@coterie/test-support/pretend';
import { logLine, logText } from '../dist/logging/log-line.js';

describe('A line of the log', () => {
  const pretend = pretending();

  it('is redacted in its message and its fields, before its line breaks are replaced', () => {
    const redact = (text: string): string => text.replaceAll('hun\nter2', '-').replaceAll('hunter3', '-');
    const fields = { a: 'hun\nter2', b: { c: ['hunter3'] } };
    assert.equal(logText('PG', 'with hun\nter2', fields, redact), "[PG    ] with - a=- b={ c: [ '-' ] }");
  });

  it('shows a long field as it is, on one line', () => {
    const list = Array<string>(20).fill('abcdef');
    assert.equal(logText('PG', 'a', { list }), `[PG    ] a list=[ '${list.join("', '")}' ]`);
  });

  it('begins with the local time in the chosen precision', () => {
    const now = new Date(2026, 11, 3, 4, 5, 6, 7);
    pretend(globalThis, {
      Date: function () {
        return now;
      },
    });
    assert.deepEqual(
      (['off', 'on', 'hires'] as const).map((kind) => logLine(kind, 'info', 'a')),
      ['info    a', 'Dec 03 04:05:06 info    a', 'Dec 03 04:05:06.007 info    a'],
    );
  });
});
