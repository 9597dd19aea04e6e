import assert from 'node:assert/strict';
import { CsError, Request, ServiceEngine, value, type Client, type Infer } from '@coterie/contract';
import { Number32 } from './counter-engine.js';
import { FakeConnection } from './fake-connection.js';
import { frame, Setup } from './router-setup.js';

type Asked = Infer<typeof Number32>;

@ServiceEngine({ name: 'vault', service: 1028 })
class Vault {
  runs = 0;

  @Request(0, Number32, { unmonitoredIf: ({ value }) => value === 0 || (value === 13 && assert.fail()) })
  read(_: Asked, client: Client): void {
    this.runs++;
    client.respond(0, CsError.OK);
  }

  @Request(1, Number32, { confidential: true, oneWay: true })
  unlock(_: Asked): void {
    this.runs++;
  }

  @Request(2, Number32, { unmonitored: true, oneWay: true })
  ping(_: Asked): void {
    this.runs++;
  }

  @Request(3, Number32, { essential: true, oneWay: true })
  repair(_: Asked): void {
    this.runs++;
  }
}

describe('The call hooks of a node', () => {
  /** Makes one request, and returns what the hooks have seen of it. */
  function call(
    id: number,
    number: number,
    { refusal = '', uid = 0, internal = false, isHooked = true } = {},
  ) {
    const [setup, vault] = [new Setup(), new Vault()];
    setup.add(vault);
    setup.database.set('uidgid.uid.5', value.u8(1));
    const seen: unknown[] = [];
    const end = (status: string): void => void seen.push(status);
    const monitored = { refusal: refusal || undefined, isOutage: false, end };
    setup.router.monitor = {
      outage: undefined,
      begin: (_, { engine: _engine, user: _user, ...what }) => (
        seen.push(what),
        isHooked ? monitored : undefined
      ),
    };
    const connection = Object.assign(new FakeConnection({ pid: 1, uid, gid: uid }), { internal });
    const { handle } = setup.router.accept(1028, connection) as { handle: number };
    setup.router.opened(handle);
    setup.request(handle, frame(id, number));
    return { seen, runs: vault.runs, connection, setup };
  }

  it('get the arguments of a request, unless it is confidential', () => {
    assert.deepEqual(call(0, 7).seen, [{ method: 'read', args: [{ value: 7 }] }, 'ok']);
    assert.deepEqual(call(1, 7).seen, [{ method: 'unlock' }, 'sent']);
  });

  it('let a request through unless they refuse it', () => {
    assert.deepEqual([call(0, 7).runs, call(1, 7).runs, call(0, 7, { isHooked: false }).runs], [1, 1, 1]);
  });

  it("see neither an unmonitored request nor the node's own", () => {
    const refusal = 'no';
    for (const { seen, runs } of [
      call(2, 7, { refusal }),
      call(0, 0, { refusal }),
      call(0, 7, { refusal, internal: true }),
    ])
      assert.deepEqual([seen, runs], [[], 1]);
  });

  it('see a request whose condition for being unmonitored throws', () =>
    assert.equal(call(0, 13, { refusal: 'no' }).runs, 0));

  it('learn that a request is essential only if an administrator makes it', () => {
    const plain = { method: 'repair', args: [{ value: 7 }] };
    assert.deepEqual(call(3, 7).seen[0], { ...plain, essential: true });
    assert.deepEqual(call(3, 7, { uid: 5 }).seen[0], plain);
  });

  it('refuse a request with an answer, and a one-way request by closing the connection', () => {
    const asked = call(0, 7, { refusal: 'no' });
    assert.deepEqual([asked.runs, asked.seen[1], asked.connection.closedFor], [0, 'refused', undefined]);
    assert.equal(asked.connection.frames[0]?.error, CsError.ACCESS);
    assert.equal(asked.setup.router.admission.refused.access, 1);
    const posted = call(1, 7, { refusal: 'no' });
    assert.deepEqual([posted.runs, posted.connection.frames], [0, []]);
    assert.equal(posted.connection.closedFor, 'a call hook has refused its request unlock: no');
  });
});
