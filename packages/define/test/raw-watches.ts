import assert from 'node:assert/strict';
import type { SimulatedCluster } from '@coterie/testkit';
import { RequestId, WatchRequest, WatchResult } from '../dist/wire/index.js';

/** Begins live queries on a new connection to node 1, and returns the answers as the node sends them. */
export function rawAnswers(
  c: SimulatedCluster,
  service: number,
  calls: readonly string[],
  more: { readsRepeats?: true } = {},
): string[] {
  const client = c.node(1).connect(service);
  const answers: string[] = [];
  client.onFrame = ({ body }) => {
    const result = WatchResult.decode(body, 0, body.byteLength);
    assert.ok(result.ok);
    answers.push(result.value.answer);
  };
  for (const [watch, call] of calls.entries())
    client.request(RequestId.watch, WatchRequest, { kind: 'begin', watch, call, ...more });
  return answers;
}
