import assert from 'node:assert/strict';
import type { Client, Codec, CsError } from '@coterie/sdk';

/** A frame from an engine to a client: 24 bytes for the header, then the body. */
export interface Frame {
  readonly kind: 'response' | 'event';
  readonly id: number;
  readonly error: number;
  readonly view: DataView;
  readonly size: number;
}

/** A client that keeps the frames that an engine sends. */
export class FakeClient implements Client {
  readonly pid = 1;
  readonly gid = 0;
  /** Only the engine uses it. With this type, the fake fits any `Client<State>`. */
  state!: never;
  readonly behind = false;
  private readonly frames: Frame[] = [];

  constructor(
    readonly id = 1,
    readonly uid = 0,
  ) {}

  respond<T>(id: number, error: CsError, codec?: Codec<T>, value?: T): void {
    this.push('response', id, error, codec, value);
  }

  dispatch<T>(id: number, codec: Codec<T>, value: T): boolean {
    this.push('event', id, 1, codec, value);
    return true;
  }

  close(): void {}

  /** Returns all frames since the last call, and forgets them. */
  take(): Frame[] {
    return this.frames.splice(0);
  }

  /** Returns the only frame since the last call, which must be a response. */
  answer(): Frame {
    const frames = this.take();
    assert.deepEqual(
      frames.map(({ kind }) => kind),
      ['response'],
    );
    return frames[0]!;
  }

  private push<T>(kind: Frame['kind'], id: number, error: number, codec?: Codec<T>, value?: T): void {
    const size = 24 + (codec ? codec.size(value as T) : 0);
    const view = new DataView(new ArrayBuffer(size));
    if (codec) assert.equal(codec.encode(value as T, view, 24), size);
    this.frames.push({ kind, id, error, view, size });
  }
}
