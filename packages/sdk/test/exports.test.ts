import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { CoterieError, declareErrors, type ErrorCode } from '@coterie/sdk';
import { describeError } from '@coterie/sdk/host';
import '@coterie/sdk/define';

const own = declareErrors({ SHELF_E_FULL: { meaning: 'The shelf is full.', remedy: 'Empty it.' } });
type Codes = typeof own;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}

function entryPointsOf(name: string): string[] {
  const file = new URL(import.meta.resolve(`@coterie/${name}/package.json`));
  const { exports } = JSON.parse(readFileSync(file, 'utf8')) as { exports: object };
  return Object.keys(exports).flatMap((point) =>
    /internal|package\.json/.test(point) ? [] : point.slice(1),
  );
}

describe('the SDK', () => {
  it('exports the public entry points of its parts, and nothing else', async () => {
    const parts = new Map(entryPointsOf('contract').map((point) => [point, `@coterie/contract${point}`]));
    parts.set('/define', '@coterie/define');
    assert.deepEqual(entryPointsOf('sdk').sort(), [...parts.keys()].sort());
    for (const [point, part] of parts)
      assert.deepEqual({ ...(await import(`@coterie/sdk${point}`)) }, { ...(await import(part)) }, point);
  });

  it('has one type for the error codes of the contract, of defineEngine and of a plugin', () => {
    const codes: ErrorCode[] = ['COTERIE_E_STATE_IO', 'COTERIE_E_CALL_FULL', 'SHELF_E_FULL'];
    for (const code of codes) assert.ok(describeError(new CoterieError(code, 'text').code), code);
    // @ts-expect-error nobody has declared it
    assert.equal(describeError('SHELF_E_EMPTY' satisfies ErrorCode), undefined);
  });
});
