import assert from 'node:assert/strict';
import { UnhandledFailures } from '../dist/ring/work/unhandled-failures.js';
import { setFailure } from '../dist/storage/action-rows.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import { WriteSet } from '../dist/storage/write-set.js';

describe('the search for failed work that is not handled', () => {
  let store: PagedStore;
  let failures: UnhandledFailures;
  let furtherSearches: number;
  beforeEach(() => {
    store = new PagedStore();
    furtherSearches = 0;
    failures = new UnhandledFailures(
      () => store,
      () => void furtherSearches++,
    );
  });

  /** Writes the failures of these timers, whose errors are their numbers, and returns the lines of the writes. */
  function write(state: 'failed' | 'handled' | 'dropped', ...timers: number[]): string[] {
    const writes = new WriteSet(store);
    const row = { action: 'work', attempts: 1, since: 0, handled: state === 'handled' || undefined };
    for (const timer of timers)
      setFailure(writes, timer, state === 'dropped' ? undefined : { ...row, error: `${timer}` });
    const lines = writes.lines();
    store.apply(lines);
    return lines;
  }
  const foundAfter = (...change: Parameters<typeof write>): string | undefined => {
    failures.applied(write(...change));
    return failures.find()?.error;
  };

  it('passes over handled jobs, and notices each later change before and behind them', () => {
    assert.equal(foundAfter('handled', 2, 4), undefined);
    assert.equal(foundAfter('failed', 5), '5');
    assert.equal(foundAfter('dropped', 5), undefined);
    assert.equal(foundAfter('failed', 1, 4), '1');
    assert.equal(foundAfter('dropped', 1), '4');
    assert.equal(foundAfter('handled', 4), undefined);
    assert.equal(furtherSearches, 0);
  });

  it('begins again if the data of another node has replaced the store', () => {
    foundAfter('handled', 3);
    assert.equal(foundAfter('failed', 1), '1');
    store = new PagedStore();
    write('failed', 2);
    assert.equal(failures.find()?.error, '2');
  });

  it('reads at most 5,000 handled jobs at a time, and each of them once', () => {
    write('handled', ...Array.from({ length: 5000 }, (_, at) => at + 1));
    assert.deepEqual([foundAfter('failed', 5001), furtherSearches], [undefined, 1]);
    assert.deepEqual([failures.find()?.error, failures.find()?.error, furtherSearches], ['5001', '5001', 1]);
  });
});
