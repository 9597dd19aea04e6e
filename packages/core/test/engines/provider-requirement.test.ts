import assert from 'node:assert/strict';
import { ProviderRequirement } from '../../dist/engines/provider-requirement.js';

describe('An engine on a node without a quorum provider', () => {
  function enforced(count: number, service = 1024) {
    const events: string[] = [];
    const listeners = new Set<() => void>();
    const participation = { lacksProvider: false, verdict: { kind: '', reason: '', voters: [1] } };
    const nodelist = {
      nodes: Array(count),
      onReload: (listener: () => void) => (listeners.add(listener), () => listeners.delete(listener)),
    };
    const requirement = new ProviderRequirement({
      nodelist,
      participation,
      identity: { name: 'shop', service },
      cluster: {
        judged(run: (call: () => void) => void) {
          events.push(participation.verdict.kind);
          run(() => events.push('listeners'));
        },
      },
      guard: {
        log: { error: (_: string, { code }: { code: string }) => events.push(code) },
        runLocal: (_: string, call: () => void) => call(),
      },
      stateKeys: { update: () => events.push('keys') },
      clientRouter: { closeService: (closed: number) => events.push(`close ${closed}`) },
    } as never);
    requirement.enforce();
    const reload = (to: number): string[] => {
      nodelist.nodes = Array(to);
      events.length = 0;
      for (const listener of listeners) listener();
      return events;
    };
    return { requirement, participation, events, reload };
  }

  it('serves if the nodelist has one node', () => {
    const { participation, events } = enforced(1);
    assert.deepEqual(participation, {
      lacksProvider: false,
      verdict: { kind: 'writable', reason: '', voters: [] },
    });
    assert.deepEqual(events, ['writable']);
  });

  it('waits if it has two, which is logged unless the engine is built in', () => {
    const { participation, events } = enforced(2);
    assert.equal(participation.lacksProvider, true);
    assert.match(participation.verdict.reason, /provider: corosync_votequorum/);
    assert.deepEqual(
      [events, enforced(2, 1023).events],
      [['COTERIE_E_QUORUM_PROVIDER', 'waiting'], ['waiting']],
    );
  });

  it('closes its clients when a reload adds a node, logs that once, and serves again without that node', () => {
    const { reload } = enforced(1);
    const closed = ['waiting', 'listeners', 'keys', 'close 1024'];
    assert.deepEqual(reload(2), ['COTERIE_E_QUORUM_PROVIDER', ...closed]);
    assert.deepEqual(reload(3), closed);
    assert.deepEqual(reload(1), ['writable', 'listeners', 'keys']);
  });

  it('no longer follows reloads after its end, even if it was enforced twice or never', () => {
    const { requirement, reload } = enforced(1);
    requirement.enforce();
    requirement.end();
    assert.deepEqual(reload(2), []);
    assert.doesNotThrow(() => new ProviderRequirement({} as never).end());
  });
});
