import { CsError, type Client, type ClientFiles } from '@coterie/sdk';
import {
  DELIVER_RING,
  Fragment,
  MAX_MESSAGE,
  TELL_STABLE,
  type PartialMcastRequest,
} from './client-messages.js';
import { Iterations } from './iterations.js';
import { SharedBuffers } from './shared-buffers.js';

/**
 * The state of a connection and its one group (exec/cpg.c, enum cpd_state). It is `joining` or `leaving` from the
 * request until the message has come back from the ring. A connection that has left stays `left`, because it cannot
 * join again.
 */
export type ConnectionState = 'unjoined' | 'joining' | 'joined' | 'leaving' | 'left';

/** The connection of a local process to the engine. */
export class Connection {
  state: ConnectionState = 'unjoined';
  /** The name of the group, from the state `joining` on. */
  group = '';
  pid = 0;
  /** Whether the client still has to get the ring's members, which it has asked for. */
  wantsRing = false;
  /** Whether the client is told if a message with safe delivery is stable. */
  reportsStable = false;
  readonly iterations = new Iterations();
  readonly buffers: SharedBuffers;

  /** The number of configurations sent to the client, and its value when the current fragmented message began. */
  private configurations = 0;
  private configurationsAtFirst = 0;
  /** The size in bytes of the current fragmented message. */
  private total = 0;
  private sent = 0;

  constructor(
    readonly client: Client,
    files: ClientFiles | undefined,
  ) {
    this.buffers = new SharedBuffers(files);
  }

  get member(): boolean {
    return this.state === 'joining' || this.state === 'joined';
  }

  join(group: string, pid: number, flags: number): void {
    this.state = 'joining';
    this.group = group;
    this.pid = pid;
    this.wantsRing = (flags & DELIVER_RING) !== 0;
    this.reportsStable = (flags & TELL_STABLE) !== 0;
  }

  configurationSent(): void {
    this.configurations++;
  }

  /**
   * Checks whether a fragment can be sent. If the group has changed since the first one, the answer is INTERRUPT,
   * because the members could not assemble the message. Lengths are checked here because a receiving libcpg does not
   * check them.
   */
  fragment({ type, total, data }: PartialMcastRequest): CsError {
    if (type === Fragment.FIRST) {
      this.configurationsAtFirst = this.configurations;
      this.total = total;
      this.sent = 0;
    }
    if (this.configurations !== this.configurationsAtFirst) return CsError.INTERRUPT;
    if (!this.member) return CsError.NOT_EXIST;
    const known = type === Fragment.FIRST || type === Fragment.CONTINUED || type === Fragment.LAST;
    const fits = total === this.total && this.sent + data.length <= total && data.length <= MAX_MESSAGE;
    return known && fits ? CsError.OK : CsError.INVALID_PARAM;
  }

  fragmentSent(length: number): void {
    this.sent += length;
  }
}
