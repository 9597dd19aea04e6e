import assert from 'node:assert/strict';
import { ClusterMap, Locks, Logger, ProcessGroups } from '@coterie/contract';
import { injectedForHandlers } from '../dist/handlers/side-effects.js';
import { Peers } from '../dist/ring/peers.js';
import { StateReplica } from '../dist/ring/state/state-replica.js';

type Service = Record<string, (...args: unknown[]) => unknown>;
const EFFECTS = { map: ['set', 'delete', 'exchange'], groups: ['join'], locks: ['request'] };

describe('A service that a command or query uses', () => {
  function service(): object {
    function method(this: unknown, ...args: unknown[]): unknown[] {
      return [this === own, ...args];
    }
    const names = ['get', ...Object.values(EFFECTS).flat()];
    const own: object = Object.freeze({
      size: 3,
      ...Object.fromEntries(names.map((name) => [name, method])),
    });
    return own;
  }

  function injected(objects: object, admitsEffect?: () => boolean): Record<string, Service> {
    const inject = { map: ClusterMap, groups: ProcessGroups, locks: Locks, log: Logger };
    const environment = { injected: () => objects };
    return { ...injectedForHandlers({ spec: { inject } } as never, environment as never, admitsEffect) };
  }

  it('refuses each method with a side effect, unless the call is admitted', () => {
    for (const [key, methods] of Object.entries(EFFECTS))
      for (const method of methods) {
        const call = (admits?: () => boolean): unknown =>
          injected({ [key]: service() }, admits)[key]![method]!(1);
        const refusal = {
          code: 'COTERIE_E_SIDE_EFFECT',
          message: new RegExp(`cannot call ${key}.${method},`),
        };
        for (const admits of [undefined, () => false]) assert.throws(() => call(admits), refusal);
        assert.deepEqual(
          call(() => true),
          [true, 1],
        );
      }
  });

  it('keeps its other methods and its fields', () => {
    const { map } = injected({ map: service() }, assert.fail);
    assert.deepEqual([map!['get']!(1), map!['size']], [[true, 1], 3]);
  });

  it('is unchanged if it has no known side effects, and stays absent if it is absent', () => {
    const log = service();
    assert.deepEqual(injected({ log }), { log });
    assert.equal(injected({ log })['log'], log);
    assert.deepEqual(injectedForHandlers({ spec: {} } as never, { injected: () => ({}) } as never), {});
  });
});

describe('The members of a ring', () => {
  it('refuse side effects only if each of them has announced that it does', () => {
    const allRefuse = (...codes: object[]): unknown =>
      Reflect.get(Peers.prototype, 'allRefuseEffects', { codes });
    const current = { refusesEffects: true };
    assert.deepEqual([allRefuse(current, current), allRefuse(current, {})], [true, false]);
  });

  it('admit a side effect in a replayed journal or next to an older member, and note each refusal', () => {
    const verdict = (replaying: boolean, allRefuse: boolean): boolean[] => {
      const replica = { replaying, allRefuseEffects: () => allRefuse, hasRefusedEffect: false };
      return [Reflect.get(StateReplica.prototype, 'admitsEffect').call(replica), replica.hasRefusedEffect];
    };
    for (const both of [true, false]) assert.deepEqual(verdict(both, both), [true, false]);
    assert.deepEqual(verdict(false, true), [false, true]);
  });
});
