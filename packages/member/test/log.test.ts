import assert from 'node:assert/strict';
import { logText } from '../../platform/dist/logging/log-line.js';
import { logsTo } from '../dist/log.js';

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
