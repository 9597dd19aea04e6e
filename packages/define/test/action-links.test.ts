import assert from 'node:assert/strict';
import { serialize } from 'node:v8';
import { CoterieError, CsError, raw, u32 } from '@coterie/contract';
import { ServiceError } from '@coterie/contract/client';
import type { Link, LinkListener } from '../dist/client/host.js';
import { FrameParser, MAX_FRAME_BYTES, frameOf } from '../dist/workers/actions/frames.js';
import { ChildLinks, NodeLinks } from '../dist/workers/actions/links.js';

const carried = <T>(message: T): T => [...new FrameParser<T>().take(frameOf(message))][0]!;

/** One connection of an action, as the node's engine and the action see it. */
class Connection {
  link: Link | undefined;
  error: Error | undefined;
  closes = 0;
  listener!: LinkListener;
  readonly requests: [kind: string, id: number, bytes: number[]][] = [];
  readonly answers: ((error: number) => void)[] = [];
  readonly handlers = new Map<number, (bytes: Uint8Array) => void>();

  open(): this {
    this.listener.opened({
      send: (id, _codec, bytes) => void this.requests.push(['send', id, [...(bytes as Uint8Array)]]),
      ask: (id, _codec, bytes, answered) => {
        this.requests.push(['ask', id, [...(bytes as Uint8Array)]]);
        this.answers.push(answered);
      },
      on: (id, _codec, handler) => void this.handlers.set(id, handler as (bytes: Uint8Array) => void),
      close: () => Promise.resolve(void this.closes++),
    });
    return this;
  }
}

describe('a connection from the process of an action', () => {
  let node: NodeLinks;
  let child: ChildLinks;
  let connections: Connection[];

  beforeEach(() => {
    connections = [];
    node = new NodeLinks(
      (service) =>
        ({ connect: (listener: LinkListener) => (connections[service]!.listener = listener) }) as never,
      (event) => child.receive(carried(event)),
    );
    child = new ChildLinks((request) => node.receive(carried(request)));
  });

  function connect(): Connection {
    const connection = new Connection();
    child.connect(connections.push(connection) - 1, {
      opened: (link) => void (connection.link = link),
      ended: (error) => void (connection.error = error),
    });
    return connection;
  }

  it('carries its own requests, and their answers in order', () => {
    const [other, own] = [connect().open(), connect().open()];
    const answers: string[] = [];
    own.link!.send(1, raw, Uint8Array.of(7));
    for (const id of [2, 3])
      own.link!.ask(id, raw, Uint8Array.of(8), (error) => answers.push(`${id}: ${error}`));
    own.answers.forEach((answer, at) => answer(10 + at));
    assert.equal(own.requests.join(' '), 'send,1,7 ask,2,8 ask,3,8');
    assert.deepEqual([other.requests, answers], [[], ['2: 10', '3: 11']]);
  });

  it('delivers the events that it can decode, until it ends', () => {
    const own = connect().open();
    const events: number[] = [];
    own.link!.on(5, u32, (value) => events.push(value));
    for (const bytes of [[1, 1, 1, 1], [2]]) own.handlers.get(5)!(Uint8Array.from(bytes));
    own.listener.ended(new CoterieError('COTERIE_E_ARGUMENT', 'no'));
    own.handlers.get(5)!(Uint8Array.of(3, 3, 3, 3));
    assert.deepEqual(events, [0x01010101]);
  });

  for (const error of [
    new CoterieError('COTERIE_E_ARGUMENT', 'no'),
    new ServiceError('COTERIE_E_CLIENT_REFUSED', CsError.TIMEOUT, 'no'),
  ])
    it(`ends with the ${error.constructor.name} of the node, and carries nothing afterwards`, () => {
      const own = connect().open();
      own.listener.ended(error);
      own.link!.send(1, raw, Uint8Array.of(7));
      own.link!.ask(1, raw, Uint8Array.of(7), assert.ifError);
      own.link!.on(1, raw, assert.ifError);
      void own.link!.close();
      assert.deepEqual([own.error, own.requests, own.closes], [error, [], 0]);
    });

  it('is closed once, by the action or with its process, even if it opens only afterwards', () => {
    const [closed, open, late] = [connect().open(), connect().open(), connect()];
    void closed.link!.close();
    assert.deepEqual([closed.closes, open.closes], [1, 0]);
    node.close();
    node.close();
    late.open();
    assert.deepEqual([closed.closes, open.closes, late.closes, late.link], [1, 1, 1, undefined]);
  });
});

describe('a message between a node and the process of an action', () => {
  it('may have 64 MiB, and no more', () => {
    const overhead = serialize([Buffer.alloc(2 ** 22)]).length - 2 ** 22;
    const tooLarge = Buffer.alloc(MAX_FRAME_BYTES - overhead + 1);
    assert.throws(() => frameOf(tooLarge), /a value of more than 67108864 bytes/);
    assert.equal(carried(tooLarge.subarray(1)).length, tooLarge.length - 1);
  });

  it('keeps its bytes when the buffer in which it has arrived is reused', () => {
    const chunk = frameOf(Uint8Array.of(1, 2));
    const values = [...new FrameParser().take(chunk)];
    chunk.fill(0);
    assert.deepEqual(values, [Uint8Array.of(1, 2)]);
  });
});
