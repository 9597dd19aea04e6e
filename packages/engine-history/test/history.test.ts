import assert from 'node:assert/strict';
import { HistoryEngine } from '@coterie/engine-history';
import { CsError, empty, type Codec } from '@coterie/sdk';
import { requestHandlers } from '@coterie/sdk/host';
import { cluster, pluginIn, type Frame, type SimulatedCluster } from '@coterie/testkit';
import {
  Direction,
  HistoryRequest,
  Kind,
  Lines,
  LinesQuery,
  NEWEST,
  Nodes,
  SERVICE,
  State,
} from '../dist/wire.js';

const plugin = await pluginIn(new URL('..', import.meta.url));

/** More than the ring carries of another node's lines at a time. */
const PAGE = 20 * 1024;

async function started(without: readonly number[] = []): Promise<SimulatedCluster> {
  const c = cluster({ nodes: 3, plugins: (node) => (without.includes(node) ? [] : [plugin]) });
  c.start();
  await c.settled();
  return c;
}

/** A program on node 1. */
class Program {
  private readonly frames: Frame[] = [];
  private readonly client;

  constructor(private readonly cluster: SimulatedCluster) {
    this.client = cluster.node(1).connect(SERVICE);
    this.client.onFrame = (frame) => this.frames.push(frame);
  }

  send(query: Partial<LinesQuery>): void {
    const { kind = Kind.history, direction = Direction.before, position = NEWEST, node = 1 } = query;
    this.client.request(HistoryRequest.lines, LinesQuery, { node, kind, direction, position });
  }

  async answer(): Promise<Frame> {
    assert.ok(await this.cluster.runUntil(() => this.frames.length > 0), 'there is no answer');
    return this.frames.shift()!;
  }

  askForNodes(): void {
    this.client.request(HistoryRequest.nodes, empty, undefined);
  }

  async nodes(): Promise<[node: number, state: number][]> {
    this.askForNodes();
    return bodyOf(Nodes, await this.answer()).map(({ node, state }) => [node, state]);
  }

  async read(query: Partial<LinesQuery>) {
    this.send(query);
    const frame = await this.answer();
    const { text, ...page } = bodyOf(Lines, frame);
    const [head = '', ...lines] = Buffer.from(text).toString().split('\n');
    return { ...page, size: text.length, head, lines };
  }
}

function bodyOf<T>(codec: Codec<T>, { error, body }: Frame): T {
  assert.equal(error, CsError.OK);
  const result = codec.decode(body, 0, body.byteLength);
  assert.ok(result.ok);
  return result.value;
}

describe('the engine history', () => {
  it('shows what another node has noted, to its last line', async () => {
    const c = await started();
    const { head, lines } = await new Program(c).read({ node: 2 });
    assert.deepEqual(lines, c.disk(2).history);
    assert.equal(head, '');
    assert.ok(lines.some((line) => (JSON.parse(line) as { kind: string }).kind === 'ring'));
  });

  it('passes a long history on in small pages, without a gap', async () => {
    const c = await started();
    const [description] = c.disk(2).history;
    for (let at = 0; at < 2000; at++) c.disk(2).note(JSON.stringify({ at, up: at, kind: 'stall', time: at }));
    const program = new Program(c);
    const found: string[] = [];
    let position = NEWEST;
    for (;;) {
      const page = await program.read({ node: 2, position });
      if (page.lines.length === 0) break;
      assert.ok(page.size <= PAGE, `${page.size} bytes`);
      if (page.begin > 2 ** 24) assert.equal(page.head, description);
      found.unshift(...page.lines);
      position = page.begin;
    }
    assert.deepEqual(found, c.disk(2).history);
  });

  it('reads on from where a page has ended', async () => {
    const c = await started();
    const program = new Program(c);
    const { end } = await program.read({ node: 3 });
    const next = { node: 3, direction: Direction.from, position: end };
    assert.deepEqual((await program.read(next)).lines, []);
    const line = JSON.stringify({ at: 1, up: 1, kind: 'stall', time: 1 });
    c.disk(3).note(line);
    assert.deepEqual((await program.read(next)).lines, [line]);
  });

  it('shows the last lines of the log of another node', async () => {
    const c = await started();
    const { lines } = await new Program(c).read({ node: 2, kind: Kind.log });
    const [last] = lines.slice(-1).map((line) => JSON.parse(line) as Record<string, unknown>);
    assert.deepEqual(Object.keys(last!), ['at', 'severity', 'text']);
    assert.ok(
      c
        .node(2)
        .log.at(-1)!
        .endsWith(last!['text'] as string),
    );
  });

  it('knows which nodes answer', async () => {
    const c = await started([3]);
    const program = new Program(c);
    assert.deepEqual(await program.nodes(), [
      [1, State.answers],
      [2, State.answers],
      [3, State.silent],
    ]);
    c.crash(3);
    await c.settled();
    assert.deepEqual((await program.nodes())[2], [3, State.absent]);
  });

  it('waits for the next ring before it calls a node silent', async () => {
    const c = await started();
    c.crash(3);
    assert.deepEqual(await new Program(c).nodes(), [
      [1, State.answers],
      [2, State.answers],
      [3, State.absent],
    ]);
  });

  it('does not wait for a node that leaves the ring, or is not there', async () => {
    const c = await started();
    const program = new Program(c);
    c.node(3).process.pause(60_000);
    program.send({ node: 3 });
    assert.equal((await program.answer()).error, CsError.NOT_EXIST);
    program.send({ node: 3 });
    assert.equal((await program.answer()).error, CsError.NOT_EXIST);
  });

  it('gives up a node that is in the ring and does not answer', async () => {
    const program = new Program(await started([3]));
    program.send({ node: 3 });
    assert.equal((await program.answer()).error, CsError.TIMEOUT);
    assert.ok((await program.read({ node: 2 })).lines.length > 0);
  });

  it('takes one question of a program at a time, and no unknown ones', async () => {
    const program = new Program(await started());
    program.send({ node: 2 });
    program.send({ node: 2 });
    assert.equal((await program.answer()).error, CsError.BUSY);
    assert.equal((await program.answer()).error, CsError.OK);
    program.askForNodes();
    program.askForNodes();
    assert.equal((await program.answer()).error, CsError.BUSY);
    assert.equal((await program.answer()).error, CsError.OK);
    for (const node of [1, 2]) {
      program.send({ node, kind: 7 });
      assert.equal((await program.answer()).error, CsError.INVALID_PARAM);
    }
  });

  it('is open to users who may only read', () => {
    const handlers = requestHandlers(HistoryEngine);
    assert.equal(handlers.length, Object.keys(HistoryRequest).length);
    assert.ok(handlers.every(({ readOnly }) => readOnly));
  });

  it('answers about its own node while there is no other', async () => {
    const c = await started();
    const program = new Program(c);
    c.partition([1], [2, 3]);
    assert.deepEqual((await program.read({ node: 1 })).lines, c.disk(1).history);
  });
});
