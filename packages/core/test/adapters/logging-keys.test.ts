import assert from 'node:assert/strict';
import type { Logging } from '@coterie/platform';
import type { Database } from '@coterie/contract';
import { followLogging } from '../../dist/adapters/logging-keys.js';

describe('a change of a logging key by a client', () => {
  it('warns about that key, and not again about an earlier one with a similar name', () => {
    const values = new Map<string, string>();
    const warnings: string[] = [];
    let changed!: (keys: ReadonlySet<string>) => void;
    const database = {
      onChange: (_: unknown, listener: typeof changed) => (changed = listener),
      keys: () => [...values.keys()],
      get: (key: string) => ({ value: values.get(key) }),
    };
    const logging = { logs: () => ({ warn: (text: string) => warnings.push(text) }), open: () => undefined };
    followLogging(database as unknown as Database, logging as unknown as Logging);
    for (const key of ['logging.to_stdrr', 'logging.to_stderr']) {
      values.set(key, 'yes');
      changed(new Set([key]));
    }
    assert.equal(warnings.length, 1);
    assert.match(warnings[0]!, /has no setting "to_stdrr"/);
  });
});
