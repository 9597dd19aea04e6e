import assert from 'node:assert/strict';
import { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { CsError, type NodeId } from '@coterie/sdk';
import * as frames from '@coterie/sdk/client';
import { SERVICE } from '@coterie/engine-checkpoints/messages';
import type { SimulatedClient, SimulatedCluster } from '@coterie/testkit';

const LARGEST = 1024 * 1024;

/** Connects real clients to a simulated node, so that a test can place a fault between two requests. */
export class Bridge {
  /** The ids of all requests so far. */
  readonly requests: number[] = [];
  /** Called before a request reaches the node, which is when the result has resolved. */
  before: (request: number) => Promise<void> | void = () => undefined;
  private readonly streams = new Set<Duplex>();
  /** What waits to reach the node. Only {@link drive} may advance the simulation. */
  private readonly steps: (() => Promise<void> | void)[] = [];

  constructor(
    private readonly c: SimulatedCluster,
    private readonly node: NodeId,
  ) {}

  /** For the options of `connect`. */
  readonly open = (): frames.StreamSocket => {
    const reader = new frames.FrameReader(frames.REQUEST_HEADER, LARGEST);
    let client: SimulatedClient | undefined;
    const stream: Duplex = new Duplex({
      read: () => undefined,
      write: (chunk: Buffer, _, done) => {
        reader.push(Buffer.from(chunk));
        while (reader.next()) {
          const { view, offset, length } = reader;
          const frame = Buffer.from(new Uint8Array(view.buffer, view.byteOffset + offset, length));
          this.steps.push(async () => {
            if (client === undefined) return void (client = this.greet(stream));
            const id = frame.readInt32LE(frames.ID_AT);
            this.requests.push(id);
            await this.before(id);
            if (client.connected) client.send(frame);
          });
        }
        done();
      },
      destroy: (error, done) => {
        this.streams.delete(stream);
        this.steps.push(() => client?.disconnect());
        done(error);
      },
    });
    this.streams.add(stream);
    return Object.assign(stream, { destroySoon: () => void stream.destroy() });
  };

  /** Breaks all connections. */
  cut(): void {
    for (const stream of this.streams) stream.destroy();
  }

  /** Runs the cluster and the clients until the promise has settled. */
  async drive<T>(promise: Promise<T>): Promise<T> {
    let settled = false;
    const settle = (): void => void (settled = true);
    promise.then(settle, settle);
    await this.until(() => settled);
    return promise;
  }

  async until(condition: () => boolean): Promise<void> {
    const deadline = performance.now() + 20_000;
    // A busy machine gets as many turns as an idle one.
    for (let turns = 0; !condition(); turns++) {
      assert.ok(turns < 10_000 || performance.now() < deadline, `not in time: ${String(condition)}`);
      await setImmediate();
      for (const step of this.steps.splice(0)) await step();
      await this.c.run(2);
    }
  }

  private greet(stream: Duplex): SimulatedClient {
    const client = this.c.node(this.node).connect(SERVICE);
    const welcome = { version: frames.STREAM_VERSION, maxMessageSize: LARGEST, nodeId: this.node };
    const body = new DataView(new ArrayBuffer(frames.Welcome.least));
    frames.Welcome.encode(welcome, body, 0);
    stream.push(frameOf(frames.RESPONSE, frames.HELLO_ID, client.refused?.error ?? CsError.OK, body));
    client.onFrame = ({ kind, id, error, body }) =>
      stream.push(frameOf(kind === 'event' ? frames.EVENT : frames.RESPONSE, id, error, body));
    client.onClosed = () => stream.destroy();
    return client;
  }
}

function frameOf(kind: number, id: number, error: number, body: DataView): Buffer {
  const frame = Buffer.alloc(frames.RESPONSE_HEADER + body.byteLength);
  frame.writeInt32LE(id, frames.ID_AT);
  frame.writeUInt32LE(kind, frames.KIND_AT);
  frame.writeInt32LE(frame.length, frames.SIZE_AT);
  frame.writeInt32LE(error, frames.ERROR_AT);
  frame.set(new Uint8Array(body.buffer, body.byteOffset, body.byteLength), frames.RESPONSE_HEADER);
  return frame;
}
