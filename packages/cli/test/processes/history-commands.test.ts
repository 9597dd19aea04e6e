import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Coterie } from '../coterie.js';

const START = Date.parse('2026-12-24T02:00:00Z');
const MINUTE = 60_000;

/** What a node has noted, with the minutes since the start. Node 2 has a name that would change the colour of a terminal. */
function history(node: number, ...records: readonly (readonly [minute: number, record: object])[]): string {
  const owner = {
    ...{ kind: 'node', format: 1, node, cluster: 'test' },
    ...{ names: { 1: 'one', 2: 'two\u001b[31m', 3: 'three' }, settings: { nodelist: '1 2 3' } },
  };
  return [[0, owner] as const, [0, { kind: 'start' }] as const, ...records]
    .map(([minute, record]) =>
      JSON.stringify({ at: START + minute * MINUTE, up: minute * MINUTE, ...record }),
    )
    .join('\n');
}

function ring(name: string, members: readonly number[], left: readonly number[], joined: readonly number[]) {
  return { kind: 'ring', ring: name, members, left, joined, rounds: 1, took: 9, sent: 1, heard: {} };
}

const lost = {
  ...{ kind: 'left', ring: '1.4', members: [1, 2, 3], why: 'the token was lost in the operational state' },
  ...{ age: 1000, sentTo: 2, resent: 4 },
};

describe('The history of a node', function () {
  this.timeout(60_000);
  let folder: string;

  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'coterie-history-'));
    mkdirSync(join(folder, 'one/history'), { recursive: true });
    writeFileSync(
      join(folder, 'one/history/1.jsonl'),
      history(1, [1, ring('1.4', [1, 2, 3], [], [2, 3])], [60, lost], [60.1, ring('1.8', [1, 3], [2], [])]),
    );
    writeFileSync(
      join(folder, 'two.jsonl'),
      history(2, [1, ring('1.4', [1, 2, 3], [], [1, 3])], [60.5, { kind: 'stall', time: 32_000 }]),
    );
  });
  after(() => rmSync(folder, { recursive: true }));

  /** In a time zone whose offset is not a whole number of hours. */
  async function said(...args: readonly string[]): Promise<string> {
    const zone = process.env['TZ'];
    process.env['TZ'] = 'Asia/Kolkata';
    const command = new Coterie([...args, '--state-dir', 'one'], folder);
    if (zone === undefined) delete process.env['TZ'];
    else process.env['TZ'] = zone;
    assert.equal(await command.code(), 0, command.err);
    return command.out;
  }

  it('is listed without the daemon, in local time, and its names do not command the terminal', async () => {
    assert.deepEqual((await said('history')).trimEnd().split('\n'), [
      '2026-12-24 07:30:00.000 +05:30  the daemon started',
      '2026-12-24 07:31:00.000 +05:30  ring 1.4: one, two\\x1b[31m, three; joined: two\\x1b[31m, three',
      '2026-12-24 08:30:00.000 +05:30  left ring 1.4: the token was lost in the operational state',
      '2026-12-24 08:30:06.000 +05:30  ring 1.8: one, three; left: two\\x1b[31m',
    ]);
  });

  it('is listed from one time to another', async () => {
    const since = ['--since', '2026-12-24 07:30:30'];
    const listed = JSON.parse(await said('history', '--json', ...since, '--until', '2026-12-24 08:30')) as {
      node: number;
      records: { kind: string }[];
    };
    assert.equal(listed.node, 1);
    assert.deepEqual(
      listed.records.map(({ kind }) => kind),
      ['ring', 'left'],
    );
  });

  it('says why the membership changed, if the history of the other node is there', async () => {
    assert.match(await said('why'), /two\\x1b\[31m left the ring .*\ntwo\\x1b\[31m stopped responding/);
    const explained = await said('why', 'two.jsonl');
    assert.match(explained, /The daemon of two\\x1b\[31m stalled for 32\.0 s/);
    assert.ok(!explained.includes('\u001b'));
    const verdict = JSON.parse(await said('why', 'two.jsonl', '--json')) as {
      cause: string;
      nodes: number[];
    };
    assert.deepEqual([verdict.cause, verdict.nodes], ['pause', [2]]);
  });

  it('explains the change that is named', async () => {
    assert.match(await said('why', '--ring', '1.4'), /joined the ring/);
  });

  for (const args of [
    ['why', '--ring', '9.9'],
    ['why', 'nowhere'],
    ['history', '/dev/zero'],
    ['history', '--since', 'soon'],
  ]) {
    it(`is refused with a code: ${args.join(' ')}`, async () => {
      const command = new Coterie([...args, '--state-dir', 'one'], folder);
      assert.equal(await command.code(), 1);
      assert.match(command.err, /^COTERIE_E_USAGE: /);
    });
  }
});
