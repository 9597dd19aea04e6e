import assert from 'node:assert/strict';
import type { Logger, NodeEvent } from '@coterie/contract';
import { LossWarnings } from '../dist/loss-warnings.js';

function warnings(...events: NodeEvent[]): string[] {
  const lines: string[] = [];
  const follower = new LossWarnings({ warn: (line: string) => void lines.push(line) } as Logger);
  for (const event of events) follower.follow(event);
  return lines;
}

const ring = { representative: 1, sequence: 8 };
const left: NodeEvent = { kind: 'transitional', ring, members: [1], left: [2], joined: [] };
const join = (goodbye: boolean): NodeEvent => ({ kind: 'join', from: 2, goodbye });
const path = (up: boolean): NodeEvent => {
  const peers = [{ nodeId: 2, address: '', up, reason: up ? undefined : 'no response' }];
  return { kind: 'links', links: [{ link: 0, address: '', up: true, reason: undefined, peers }] };
};

describe('The warnings of a loss', () => {
  it('name a link and a member once', () => {
    assert.deepEqual(warnings(path(false), path(true), path(false), path(false), left), [
      'lost link 0 to node 2: no response',
      'members lost without a clean shutdown: 2',
    ]);
  });

  it('name a member whose goodbye says that it has crashed', () => {
    assert.deepEqual(warnings({ kind: 'join', from: 2, goodbye: true, crashed: true }, left), [
      'members lost without a clean shutdown: 2',
    ]);
  });

  it('spare a node that has said goodbye, until it is back', () => {
    assert.deepEqual(warnings(path(true), join(true), left, path(false)), []);
    assert.equal(warnings(join(true), left, join(false), path(true), path(false), left).length, 2);
  });
});
