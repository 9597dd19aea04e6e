import assert from 'node:assert/strict';
import { RecentLines } from '../dist/logging/recent-lines.js';
import type { LinesWanted } from '@coterie/contract';

const clock = { now: () => 1, wall: () => 1000 };

describe('the recent lines of a log', () => {
  async function texts(lines: RecentLines, wanted: LinesWanted, bytes = 1e6): Promise<string[]> {
    const page = await lines.read(wanted, bytes);
    return page.lines.map((line) => (JSON.parse(line) as { text: string }).text);
  }

  it('can be read backwards, and from where a page has ended', async () => {
    const lines = new RecentLines(clock);
    for (const text of ['one', 'two', 'three']) lines.add('info', text);
    const newest = await lines.read({}, 120);
    assert.deepEqual(newest.lines, [
      '{"at":1000,"severity":"info","text":"two"}',
      '{"at":1000,"severity":"info","text":"three"}',
    ]);
    assert.deepEqual(await texts(lines, { before: newest.begin }), ['one']);
    assert.deepEqual(await texts(lines, { from: newest.end }), []);
    lines.add('info', 'four');
    assert.deepEqual(await texts(lines, { from: newest.end }), ['four']);
    assert.deepEqual(await texts(lines, { from: 0 }, 1), ['one']);
  });

  it('move with each step of the clock', async () => {
    let [now, offset] = [0, 5_000_000];
    const lines = new RecentLines({ now: () => now, wall: () => now + offset });
    const times = async () =>
      (await lines.read({}, 1e6)).lines.map((line) => (JSON.parse(line) as { at: number }).at);
    lines.add('info', 'one');
    [now, offset] = [10, 1_000_000];
    lines.add('info', 'two');
    assert.deepEqual(await times(), [1_000_000, 1_000_010]);
    offset = 9_000_000;
    assert.deepEqual(await times(), [9_000_000, 9_000_010]);
  });

  it('begin anew with the daemon', async () => {
    const before = new RecentLines(clock);
    for (let i = 0; i < 9; i++) before.add('info', 'before');
    const { end } = await before.read({}, 1e6);
    const after = new RecentLines({ ...clock, wall: () => 500 });
    after.add('info', 'after');
    assert.deepEqual(await texts(after, { from: end }), ['after']);
  });

  it('take a bounded memory, and the oldest go', async () => {
    const lines = new RecentLines(clock);
    for (let i = 0; i < 2000; i++) lines.add('info', `${i} ${'x'.repeat(5000)}`);
    const kept = await lines.read({ from: 0 }, 1e9);
    assert.ok(kept.lines.join('').length < 2 ** 19);
    assert.match(kept.lines.at(-1)!, /"1999 x/);
    assert.ok(kept.lines.at(-1)!.length < 600);
  });

  it('do not quote the configuration, which may have a key', async () => {
    const lines = new RecentLines(clock);
    lines.add(
      'error',
      '[MAIN  ] /etc/corosync.conf:7: error: totem has no "kye: s3cret" [COTERIE_E_CONFIG_UNKNOWN]',
    );
    lines.add('error', '[MAIN  ] cannot reload: "s3cret" [COTERIE_E_CONFIG_SYNTAX]');
    assert.deepEqual(await texts(lines, { from: 0 }), [
      '/etc/corosync.conf:7: the log of the node says what is wrong [COTERIE_E_CONFIG_UNKNOWN]',
      'the configuration: the log of the node says what is wrong [COTERIE_E_CONFIG_SYNTAX]',
    ]);
  });

  it('name the place of a warning about the configuration too, and leave other lines as they are', async () => {
    const lines = new RecentLines(clock);
    const other = 'a.conf:7: error: "shown" [COTERIE_E_PLUGIN_SCHEMA]';
    lines.add('warn', 'a.conf:17: warning: "s3cret" [COTERIE_W_CONFIG_UNOWNED]');
    lines.add('error', 'cannot reach s3cret:17 [COTERIE_E_CONFIG_VALUE]');
    lines.add('error', other);
    assert.deepEqual(await texts(lines, { from: 0 }), [
      'a.conf:17: the log of the node says what is wrong [COTERIE_W_CONFIG_UNOWNED]',
      'the configuration: the log of the node says what is wrong [COTERIE_E_CONFIG_VALUE]',
      other,
    ]);
  });

  it('keep an error through a flood of routine lines', async () => {
    const lines = new RecentLines(clock);
    lines.add('error', 'cause');
    for (let i = 0; i < 2000; i++) lines.add('info', `${i}`.padEnd(400));
    const all = await texts(lines, {});
    assert.ok(all.length < 2000);
    assert.equal(all[0], 'cause');
    const { end } = await lines.read({ from: 0 }, 1);
    assert.deepEqual(await texts(lines, { from: end }), all.slice(1));
    assert.deepEqual(await texts(lines, { before: end }), ['cause']);
  });
});
