import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request, type ClientRequest, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { Deployment, NAME, TOKEN } from '@coterie/test-support/members/deployment';

const SOURCE = `
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: '${NAME}',
  tables: { rows: table() },
  commands: { put: ({ rows }, key) => void rows.set(key, true) },
});`;

/** Resolves when the server has begun to handle the request. */
async function begin(url: string): Promise<ClientRequest> {
  const headers = { authorization: `Bearer ${TOKEN}`, expect: '100-continue' };
  const sent = request(url, { method: 'POST', headers });
  await once(sent, 'continue');
  return sent;
}

describe('A daemon that stops while it serves HTTP', function () {
  this.timeout(300_000);
  const run = Deployment.shared('daemon', SOURCE, { size: 2 });

  it('answers a call in flight, and does not wait for a body that never arrives', () =>
    run(async (deployment) => {
      const url = `${deployment.url(1)}/${NAME}/put`;
      const first = { method: 'POST', body: '["key"]', headers: { authorization: `Bearer ${TOKEN}` } };
      await deployment.until(
        () =>
          fetch(url, first).then(
            ({ ok }) => ok,
            () => false,
          ),
        'the first answer',
      );
      const cutOff = once(await begin(url), 'error');
      const call = await begin(url);
      // While the other node is frozen, the command cannot complete.
      deployment.process(2).kill('SIGSTOP');
      const answer = once(call, 'response').then(async ([response]: IncomingMessage[]) => {
        const problem = (await json(response!)) as { mayHaveTakenEffect: boolean; suspect?: boolean };
        return { ...problem, status: response!.statusCode };
      }, String);
      await once(call.end('["key"]'), 'finish');
      await deployment.stop(1);
      await deployment.kill(2);
      await cutOff;

      assert.doesNotMatch(deployment.log(1), /did not stop/);
      const problem = await answer;
      assert.ok(typeof problem === 'object', 'the call was not answered');
      assert.deepEqual(
        [problem.status, problem.suspect],
        [problem.mayHaveTakenEffect ? 504 : 503, undefined],
      );
    }));
});
