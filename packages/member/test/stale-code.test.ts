import assert from 'node:assert/strict';
import { defineEngine } from '@coterie/sdk/define';
import { staleCodeCheck } from '../dist/stale-code.js';

describe('A new definition of an engine', () => {
  const COMMANDS = { old: { size: () => 1 }, edited: { size: () => 2 } };
  const engine = (code: keyof typeof COMMANDS, module: string | undefined, more: object = {}): never =>
    Object.setPrototypeOf(
      { module, ...more },
      defineEngine({ name: 'shop', durable: false, tables: {}, commands: COMMANDS[code] }),
    ) as never;

  function warns(
    used: never,
    joined: unknown[] = ['a package', engine('old', 'a.js')],
    edit = false,
  ): boolean {
    let warnings = 0;
    const localEngines: never[] = [];
    const check = staleCodeCheck({ localEngines } as never, joined, () => void warnings++);
    if (edit) localEngines.push(used);
    check(used);
    return warnings > 0;
  }

  it('causes a warning only if its handlers differ from the earlier ones of the same file and version', () => {
    assert.equal(warns(engine('edited', 'a.js')), true);
    assert.equal(warns(engine('edited', undefined), [engine('old', undefined)]), true);
    for (const used of [
      engine('old', 'a.js'),
      engine('edited', 'b.js'),
      engine('edited', 'a.js', { wire: { min: 1, max: 9 } }),
      engine('edited', 'a.js', { name: 'bank' }),
      { name: 'shop' } as never,
    ])
      assert.equal(warns(used), false);
  });

  it('is compared with the handlers of all files if its module was reloaded with a query', () => {
    assert.equal(warns(engine('old', 'b.js?1')), false);
    assert.equal(warns(engine('edited', 'b.js?1')), true);
    assert.equal(warns(engine('edited', 'b.js?1'), []), false);
  });

  it('causes a warning if the code of the engines has changed, unless the member has joined with it', () => {
    const used = engine('old', 'a.js');
    assert.deepEqual([warns(used, [], true), warns(used, [used], true)], [true, false]);
  });
});
