import assert from 'node:assert/strict';
import { actionsOf, type Action } from '../dist/definition/action.js';

const DAY_MS = 86_400_000;
const send = (): void => undefined;
const actionWith = (options: unknown): Action =>
  actionsOf({ send }, { send: options as object }, assert.ok).get('send')!;

describe('the options of an action', () => {
  it('have the documented defaults, and a fractional timeout is rounded up', () => {
    const { timeout, concurrency, backoff } = actionWith(undefined);
    assert.deepEqual([timeout, concurrency, backoff], [3_600_000, 16, { first: 1000, max: 600_000 }]);
    assert.equal(actionWith({ timeout: 1.2 }).timeout, 2);
  });

  it('derive a missing delay of the backoff from the other one', () => {
    for (const [backoff, first, max] of [
      [{ max: 500 }, 500, 500],
      [{ max: 5000 }, 1000, 5000],
      [{ first: DAY_MS }, DAY_MS, DAY_MS],
      [null, 1000, 600_000],
    ] as const)
      assert.deepEqual(actionWith({ backoff }).backoff, { first, max });
  });

  const bounds = {
    timeout: { accepted: [1, DAY_MS], refused: [0.9, DAY_MS + 1, NaN] },
    concurrency: { accepted: [1, 256], refused: [0, 257, 1.5] },
    backoff: {
      accepted: [
        { first: 1, max: 1 },
        { first: 2, max: 30 * DAY_MS },
      ],
      refused: [{ first: 0.9 }, { first: 2, max: 1 }, { max: 30 * DAY_MS + 1 }, { last: 1 }, 1000],
    },
  };
  for (const [key, { accepted, refused }] of Object.entries(bounds))
    it(`accept a ${key} only within its bounds`, () => {
      for (const value of accepted) assert.deepEqual(actionWith({ [key]: value })[key as 'timeout'], value);
      for (const value of refused)
        assert.throws(() => actionWith({ [key]: value }), new RegExp(`the ${key} of send is`));
    });

  it('accept only an internal command as onGiveUp', () => {
    const withHook = (onGiveUp: unknown): unknown =>
      actionsOf({ send }, { send: { onGiveUp } as object }, assert.ok, { lost: send }).get('send')!.onGiveUp;
    assert.deepEqual([withHook('lost'), withHook(undefined)], ['lost', undefined]);
    for (const wrong of ['send', 'toString', ['lost'], send])
      assert.throws(() => withHook(wrong), /"onGiveUp" of send must be the name of a command in "internal"/);
  });

  it('are refused if they are misspelt, or belong to no function', () => {
    for (const options of [{ timeOut: 1 }, 5000])
      assert.throws(() => actionWith(options), /the options of send are/);
    assert.throws(() => actionsOf({ send }, { toString: {} } as never, assert.ok), /names toString/);
    assert.throws(() => actionsOf({ send: 1 as never }, {}, assert.ok), /must be a function/);
  });
});
