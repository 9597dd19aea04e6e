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
 * A connection's progress in joining and leaving its group (exec/cpg.c, enum cpd_state). The state is `joining` or
 * `leaving` from the client's request until the ring delivers the corresponding message. After a leave, the connection
 * may join again. It is `finalized` once the client has ended it.
 */
export type ConnectionState = 'unjoined' | 'joining' | 'joined' | 'leaving' | 'finalized';

/** The connection of a local process to the engine. */
export class Connection {
  state: ConnectionState = 'unjoined';
  /** The name of the group. It is set when the state becomes `joining`. */
  group = '';
  pid = 0;
  /** Whether the client has asked for the list of ring members and has not received it yet. */
  wantsRing = false;
  /** Whether the client has asked to be told if each message with safe delivery is stable. */
  reportsStable = false;
  readonly iterations = new Iterations();
  readonly buffers: SharedBuffers;

  /**
   * The number of configuration events sent to the client so far, and that number at the time when the client began its
   * current fragmented message.
   */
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
   * Checks whether a fragment can be sent. Returns INTERRUPT if the group has changed since the message's first
   * fragment, because the group's members could then not assemble the message. This method also checks the lengths,
   * because libcpg does not check them when it receives the fragments.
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
