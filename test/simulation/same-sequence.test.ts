import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { ROOT } from '@coterie/test-support';

const at = (path: string): string => join(ROOT, `${path}`);

describe('A representative that cannot send', () => {
  it('loses quorum first when the others form a ring with the sequence that it has committed to', () => {
    const command = [
      at('test/support/dist/ring-campaign/command/main.js'),
      '--schedule',
      at('test/simulation/same-sequence.json'),
    ];
    assert.match(execFileSync(process.execPath, command, { encoding: 'utf8' }), /: 0 violations/);
  });
});
