import assert from 'node:assert/strict';
import type { LinkStatus, NodeId } from '@coterie/sdk';
import { ManualTime } from '@coterie/test-support';
import { parseRecord, type HistoryRecord, type RecordKind } from '@coterie/sdk/history';
import { HistoryRecorder } from '../../dist/record/recorder.js';

describe('what a node notes in its history', () => {
  let time: ManualTime;
  let records: HistoryRecord[];
  let recorder: HistoryRecorder;
  let sequence: number;

  beforeEach(() => {
    time = new ManualTime();
    records = [];
    sequence = 0;
    const add = (line: string): void => {
      const record = parseRecord(line);
      assert.ok(record !== undefined, line);
      records.push(record);
    };
    const trail = { sentTo: 2, age: 1000, resent: 0 };
    recorder = new HistoryRecorder(
      time,
      { begin: add, add },
      {
        tokenTrail: () => trail,
        counts: () => new Map([['stats.srp.memb_join_tx', sequence]]),
      },
    );
    recorder.follow({ kind: 'configured', node: 1, cluster: 'test', names: { 1: 'one' }, settings: {} });
    recorder.follow({ kind: 'start' });
  });

  const of = <K extends RecordKind>(kind: K) =>
    records.filter((record) => record.kind === kind) as HistoryRecord<K>[];

  function newRing(members: readonly NodeId[]): void {
    const ring = { representative: 1, sequence: (sequence += 4) };
    recorder.follow({ kind: 'state', state: 'gather', why: 'token lost', code: 'tokenLost' });
    recorder.follow({ kind: 'transitional', ring, members, left: [], joined: [] });
    recorder.follow({ kind: 'state', state: 'operational', why: 'recovered' });
    recorder.follow({ kind: 'regular', ring, members, left: [], joined: [] });
    recorder.follow({ kind: 'quorum', quorate: members.length > 1, why: '' });
  }

  it('does not fill the disk when the ring does not settle, and still ends with the present ring', () => {
    const links: LinkStatus[] = [{ link: 0, address: '', up: true, reason: undefined }];
    for (let i = 0; i < 50_000; i++) {
      newRing(i % 2 === 0 ? [1] : [1, 2]);
      time.advance(1000);
      recorder.follow({ kind: 'links', links });
    }
    // A day has 86,400 seconds, and the files have room for some 25,000 records.
    assert.ok(records.length < 14_000, `${records.length}`);
    assert.ok(of('gap').length > 0);
    time.advance(6000);
    recorder.follow({ kind: 'links', links });
    assert.equal(of('ring').at(-1)?.ring, `1.${sequence.toString(16)}`);
    assert.equal(of('quorum').at(-1)?.quorate, true);
  });

  it('has a bounded number of goodbyes, which anyone can forge where packets are not encrypted', () => {
    newRing([1, 2]);
    for (let i = 0; i < 1000; i++) {
      recorder.follow({ kind: 'join', from: 2, goodbye: true });
      newRing([1, 2]);
    }
    assert.equal(of('goodbye').length, 100);
  });

  it('names a link when its state changes, and not when a reason counts the seconds', () => {
    const look = (up: boolean, reason?: string) => {
      const peers = [{ nodeId: 2, address: '', up, reason }];
      recorder.follow({
        kind: 'links',
        links: [{ link: 0, address: '', up: true, reason: undefined, peers }],
      });
    };
    look(true);
    look(false, 'no response for 1 s');
    look(false, 'no response for 2 s');
    look(true);
    assert.deepEqual(
      of('link').map(({ peer, down, why }) => [peer, down, why]),
      [
        [2, true, 'no response for 1 s'],
        [2, false, ''],
      ],
    );
  });

  it('records nothing after the daemon has stopped', () => {
    recorder.follow({ kind: 'end', how: 'asked', why: 'SIGTERM' });
    newRing([1]);
    assert.equal(records.at(-1)?.kind, 'end');
  });
});
