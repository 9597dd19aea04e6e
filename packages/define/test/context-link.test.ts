import assert from 'node:assert/strict';
import { CsError, empty } from '@coterie/contract';
import { ContextLink } from '../dist/client/context-link.js';
import { RequestId } from '../dist/wire/index.js';

describe('The contexts of calls', () => {
  const { attach, contexts, hasHooks, listen, query } = RequestId;

  for (const [node, response, expected] of [
    ['reach a node with call hooks', CsError.OK, [contexts, query, listen]],
    ['are not sent to a node without them', CsError.INVALID_PARAM, [query, listen]],
  ] as const)
    it(`${node}, and the requests keep their order`, () => {
      const sent: number[] = [];
      const waiting: ((error: number) => void)[] = [];
      const link = new ContextLink({
        send: (id) => sent.push(id),
        ask: (id, _codec, _value, answered) => (sent.push(id), waiting.push(answered)),
        on: () => undefined,
        close: () => Promise.resolve(),
      });
      link.ask(attach, empty, undefined, () => undefined);
      link.send(query, empty, undefined, ['ada']);
      link.send(listen, empty, undefined);
      assert.deepEqual(sent, [attach]);
      waiting[0]!(CsError.OK);
      waiting[1]!(response);
      assert.deepEqual(sent, [attach, contexts, hasHooks, ...expected]);
    });
});
