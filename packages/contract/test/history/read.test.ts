import assert from 'node:assert/strict';
import { readHistory, recordLine, type HistoryRecord } from '@coterie/contract/history';

const node = {
  kind: 'node',
  format: 1,
  node: 3,
  cluster: 'test',
  names: { 3: 'three' },
  settings: { token: '1000' },
} as const;

function text(...records: readonly HistoryRecord[]): string {
  return records.map((record) => `${recordLine(record)}\n`).join('');
}

describe('a history', () => {
  it('says whose it is, and what has happened', () => {
    const history = readHistory(text({ at: 5, up: 1, ...node }, { at: 6, up: 2, kind: 'start' }));
    assert.deepEqual(history, {
      node: 3,
      names: { 3: 'three' },
      records: [
        { at: 5, up: 1, ...node },
        { at: 6, up: 2, kind: 'start' },
      ],
      damaged: 0,
    });
  });

  it('has the times of the new clock for what came before the clock was set back', () => {
    const minute = 60_000;
    const history = readHistory(
      text(
        { at: 100 * minute, up: 1 * minute, ...node },
        { at: 101 * minute, up: 2 * minute, kind: 'start' },
        // Here the clock was set back by an hour.
        { at: 42 * minute, up: 3 * minute, kind: 'stall', time: 9 },
        { at: 43 * minute, up: 4 * minute, kind: 'stall', time: 9 },
      ),
    );
    assert.deepEqual(
      history?.records.map(({ at }) => at / minute),
      [40, 41, 42, 43],
    );
  });

  it('has the times of the new clock for what came before it was set forward', () => {
    const lines = text({ at: 1000, up: 1, ...node }, { at: 9e9, up: 2, kind: 'stall', time: 9 });
    assert.deepEqual(
      readHistory(lines)?.records.map(({ at }) => at),
      [9e9 - 1, 9e9],
    );
  });

  it('keeps the times before a start, which may have followed a reboot', () => {
    const history = readHistory(text({ at: 1000, up: 1, ...node }, { at: 9e9, up: 2, kind: 'start' }));
    assert.deepEqual(
      history?.records.map(({ at }) => at),
      [1000, 9e9],
    );
  });

  it('passes over lines that are torn, forged or of a later version', () => {
    const lines = [
      recordLine({ at: 5, up: 1, ...node }),
      '{"at":1,"up":1,"kind":"stall","ti',
      '{"at":1,"up":1,"kind":"stall","time":"long"}',
      '{"at":1e300,"up":1,"kind":"start"}',
      '{"at":1,"up":1,"kind":"constructor"}',
      '{"at":1,"up":1,"kind":"omen"}',
      '{"at":1,"up":1,"kind":"node","format":1,"node":1,"cluster":"","names":{"1":2},"settings":{}}',
      '[]',
      'null',
    ];
    const history = readHistory(`${lines.join('\n')}\n\n`);
    assert.equal(history?.damaged, lines.length - 1);
    assert.equal(history.records.length, 1);
  });

  it('is none without the record of a node', () => {
    assert.equal(readHistory(text({ at: 6, up: 2, kind: 'start' })), undefined);
    assert.equal(readHistory(''), undefined);
  });
});
