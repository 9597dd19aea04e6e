import assert from 'node:assert/strict';
import { CoterieError } from '@coterie/contract';
import { exitCodeAfter, exitCodeOf } from '../../dist/adapters/exit-codes.js';

describe('The exit code of a daemon', () => {
  const coded = (code: string): Error => new CoterieError(`COTERIE_E_${code}` as never, '');

  it("is that of a wrong configuration if a member's release is too old, so that systemd does not restart it", () => {
    const error = coded('RELEASE_TOO_OLD');
    assert.equal(exitCodeAfter({ kind: 'failed', error } as never), 3);
    assert.equal(exitCodeAfter({ kind: 'engine', error } as never), 8);
    assert.equal(exitCodeAfter({ kind: 'asked' } as never), 0);
  });

  it('tells the other causes of a failed start apart', () => {
    const errors = ['USAGE', 'CONFIG_READ', 'PLUGIN_CYCLE', 'STATE_IO', 'IPC_IN_USE', 'OTHER'].map(coded);
    assert.deepEqual([new Error(), ...errors].map(exitCodeOf), [1, 2, 3, 4, 5, 6, 7]);
  });
});
