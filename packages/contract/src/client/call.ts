import type { Codec } from '../codec/codec.js';
import { CsError } from '../diagnostics/cs-error.js';
import { CoterieError } from '../diagnostics/coterie-error.js';
import { withEffect } from './effect.js';
import { ERROR_AT, ID_AT, REFUSED_ID, RESPONSE_HEADER } from './frames.js';
import { type RequestNames, requestName } from './request-name.js';
import { ServiceError } from './service-error.js';

/** A request that waits for its turn or for its answer. */
export class Call<T> {
  /** Resolves when {@link result} can be called, whether the request has failed or not. */
  readonly ended: Promise<void>;
  /** Whether the caller has its result. */
  over = false;
  private resolve!: () => void;
  private value: T | undefined;
  private failure: (() => Error) | undefined;

  constructor(
    private readonly id: number,
    /** The encoded request, until it is sent. */
    public frame: Uint8Array | undefined,
    private readonly answer: Codec<T>,
    private readonly names: RequestNames | undefined,
    readonly pipelined: boolean,
  ) {
    this.ended = new Promise((resolve) => (this.resolve = resolve));
  }

  get name(): string {
    return requestName(this.id, this.names);
  }

  /** Takes the response frame. */
  settle(view: DataView, offset: number, length: number): void {
    const error = view.getInt32(offset + ERROR_AT, true);
    const isRefused = error === CsError.ACCESS && view.getInt32(offset + ID_AT, true) === REFUSED_ID;
    if ((error === CsError.LIBRARY || isRefused) && length > RESPONSE_HEADER) {
      // The executive answers for a call hook, or for a delivery handler that has thrown, perhaps after it changed the
      // state.
      const why = Buffer.from(view.buffer, view.byteOffset + offset, length).toString(
        'utf8',
        RESPONSE_HEADER,
      );
      return this.fail(() =>
        withEffect(new ServiceError('COTERIE_E_CLIENT_REQUEST', error, `${this.name}: ${why}`), !isRefused),
      );
    }
    if (error !== CsError.OK) {
      return this.fail(() => new ServiceError('COTERIE_E_CLIENT_REQUEST', error, this.name));
    }
    const result = this.answer.decode(view, offset + RESPONSE_HEADER, length - RESPONSE_HEADER);
    if (!result.ok) {
      const what = `the answer to ${this.name}: ${result.reason}`;
      return this.fail(() => withEffect(new CoterieError('COTERIE_E_CLIENT_PROTOCOL', what), true));
    }
    this.end(result.value, undefined);
  }

  /** @param failure makes the error when {@link result} throws it */
  fail(failure: () => Error): void {
    this.end(undefined, failure);
  }

  /**
   * Returns the answer or throws the error. Call it in the function that the caller waits for: the stack of the error
   * then leads to the caller.
   */
  result(): T {
    if (this.failure !== undefined) throw this.failure();
    return this.value as T;
  }

  /** Ignores every end but the first. */
  private end(value: T | undefined, failure: (() => Error) | undefined): void {
    if (this.over) return;
    this.over = true;
    this.value = value;
    this.failure = failure;
    this.resolve();
  }
}
