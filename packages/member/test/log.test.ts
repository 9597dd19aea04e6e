import assert from 'node:assert/strict';
import { HandlerWatch, SLOW_HANDLER_CODE } from '../../core/dist/engines/handler-watch.js';
import { logText } from '../../platform/dist/logging/log-line.js';
import { logsTo } from '../dist/log.js';
import { ProgramLog } from '../dist/program-log.js';
import { READY_CODE } from '../dist/quorum-watch.js';

describe("a user's text", () => {
  const text = 'a\u001b[2J\n\u009b\u202e';
  const escaped = 'a\\x1b[2J\\n\\x9b\\u202e';

  it('stays text in the log of a member', () => {
    const lines: string[] = [];
    logsTo((_, line) => lines.push(line))('shop').warn(text, { name: '\u009b' });
    assert.deepEqual(lines, [`shop: ${escaped} {"name":"\\x9b"}`]);
  });

  it('stays text in the log of a daemon', () =>
    assert.equal(logText('shop', text, { name: text }), `[shop  ] ${escaped} name=${escaped}`));
});

describe('the fields of a line in the log of a member', () => {
  it('may be values that JSON cannot express', () => {
    const lines: string[] = [];
    const log = logsTo((_, line) => lines.push(line))('shop');
    const loop: Record<string, unknown> = {};
    loop['self'] = loop;
    log.info('paid', { cents: 5n });
    log.info('failed', { loop });
    assert.deepEqual(lines, [
      'shop: paid { cents: 5n }',
      'shop: failed { loop: <ref *1> { self: [Circular *1] } }',
    ]);
  });
});

describe('the warnings of a member', () => {
  let warnings: string[];
  let elapse: () => void;
  let logs: ReturnType<typeof logsTo>;

  beforeEach(() => {
    const due = new Set<() => void>();
    warnings = [];
    elapse = () => due.forEach((expire) => (due.delete(expire), expire()));
    const log = new ProgramLog((level, line) => level === 'warn' && warnings.push(line), {
      timer: (expire) => ({
        start: () => void due.add(expire),
        stop: () => void due.delete(expire),
        running: false,
      }),
    });
    logs = logsTo((...line) => log.write(...line));
  });

  it('name a wait of the engines once, and only if it lasts', () => {
    const wait = (): void => {
      for (const name of ['locks', 'shop'])
        logs(name).warn('waits for node 3', { code: 'COTERIE_W_STATE_WAITS' });
    };
    wait();
    logs('member').info('is ready', { code: READY_CODE });
    elapse();
    assert.deepEqual(warnings, []);
    wait();
    elapse();
    assert.deepEqual(warnings, ['shop: waits for node 3 {"code":"COTERIE_W_STATE_WAITS"}']);
  });

  it('name a handler that is a little slow only the second time', () => {
    for (const count of [0, 1]) {
      logs('shop').warn('slow', { code: SLOW_HANDLER_CODE, ms: 200 });
      elapse();
      assert.equal(warnings.length, count);
    }
  });
});

describe('slow handlers of a member', () => {
  it('give one warning, with the slowest engine first', () => {
    const warnings: string[] = [];
    const due: (() => void)[] = [];
    const log = new ProgramLog((level, line) => level === 'warn' && warnings.push(line), {
      timer: (expire) => ({ start: () => void due.push(expire), stop: () => undefined, running: false }),
    });
    const logs = logsTo((...line) => log.write(...line));
    let now = 0;
    const watch = new HandlerWatch({ now: () => now, wall: () => now }, () => 100);
    for (const [name, ms] of Object.entries({ sync: 120, shop: 300, locks: 110 })) {
      watch.begin();
      now += ms;
      watch.end({ log: logs(name), slow: { value: 0 } }, 'delivery 65528 of synchronisation');
    }
    for (const expire of due) expire();
    assert.match(
      warnings.join('\n'),
      /^COTERIE_W_MEMBER_SLOW: .*: 300 ms in shop, 120 ms in sync, 110 ms in locks$/,
    );
  });
});
