import { CsError, empty, type Codec, type NodeId } from '@coterie/sdk';
import type { SimulatedClient, SimulatedNode } from '@coterie/testkit';
import {
  Claim,
  Denied,
  Flag,
  Granted,
  Holder,
  List,
  Listed,
  LockEvent,
  LockRequest,
  Lost,
  Mode,
  Purge,
  Release,
  SERVICE,
  Wanted,
  Watch,
  type Listing,
} from '@coterie/engine-locks/messages';

type Frame = Parameters<SimulatedClient['onFrame']>[0];

export interface Wish {
  readonly mode?: keyof typeof Mode;
  readonly flags?: readonly (keyof typeof Flag)[];
  readonly signal?: bigint;
}

/** What a program was told last about one of its claims: the number of the grant, or the event and its reason. */
export type Told = bigint | 'waits' | `denied ${number}` | `lost ${number}` | 'released' | 'refused';

/** A program on a simulated node that takes locks. */
export class Program {
  readonly client: SimulatedClient;
  readonly node: NodeId;
  /** By the numbers of the claims. */
  readonly told = new Map<number, Told>();
  /** The requests that wait for this program's locks: claim, mode and signal. */
  readonly wanted: string[] = [];
  /** Who has the watched locks: a node and the number of the grant, or `nobody`. */
  readonly holders: string[] = [];
  readonly listed: Listing[] = [];
  /** The answers that were not OK. */
  readonly refused: CsError[] = [];
  answers = 0;
  /** Called for each number of a grant. */
  onGranted: (number: number, fence: bigint) => void = () => undefined;
  private last = 0;
  /** For each request without an answer: the number of its claim, if it is one. */
  private readonly asked: (number | undefined)[] = [];

  constructor(node: SimulatedNode) {
    this.node = node.id;
    this.client = node.connect(SERVICE);
    this.client.onFrame = (frame) => this.heard(frame);
  }

  /** Returns the number of the claim. */
  claim(name: string, { mode = 'exclusive', flags = [], signal = 0n }: Wish = {}): number {
    const number = ++this.last;
    this.told.set(number, 'waits');
    const sum = flags.reduce((all, flag) => all | Flag[flag], 0);
    const claim = { number, signal, mode: Mode[mode], flags: sum, name };
    this.request(LockRequest.claim, Claim, claim, number);
    return number;
  }

  release(number: number, orphan = 0): void {
    this.told.set(number, 'released');
    this.request(LockRequest.release, Release, { number, orphan });
  }

  /** Makes this program one that a stopping node waits for, as `LocksClient` is. */
  askForHeartbeats(): void {
    this.request(LockRequest.heartbeats, empty, undefined);
  }

  purge(name: string): void {
    this.request(LockRequest.purge, Purge, { name });
  }

  watch(name: string): void {
    this.request(LockRequest.watch, Watch, { number: ++this.last, name });
  }

  list(name = ''): void {
    this.listed.length = 0;
    this.request(LockRequest.list, List, { number: ++this.last, name });
  }

  /** The program has this lock, as far as it knows. */
  has(number: number): boolean {
    return this.client.connected && typeof this.told.get(number) === 'bigint';
  }

  /** The program waits for a lock. */
  waits(number: number): boolean {
    return this.client.connected && this.told.get(number) === 'waits';
  }

  private request<T>(id: number, codec: Codec<T>, value: T, claim?: number): void {
    this.asked.push(claim);
    this.client.request(id, codec, value);
  }

  private heard({ kind, id, error, body }: Frame): void {
    if (kind === 'response') {
      this.answers++;
      const claim = this.asked.shift();
      if (error === CsError.OK) return;
      this.refused.push(error);
      if (claim !== undefined) this.told.set(claim, 'refused');
      return;
    }
    const read = <T>(codec: Codec<T>): T => {
      const decoded = codec.decode(body, 0, body.byteLength);
      if (!decoded.ok) throw new TypeError(`event ${id} cannot be read: ${decoded.reason}`);
      return decoded.value;
    };
    if (id === LockEvent.granted) {
      const { number, fence } = read(Granted);
      // The program may have given up meanwhile.
      if (this.told.get(number) !== 'waits') return;
      this.told.set(number, fence);
      this.onGranted(number, fence);
    } else if (id === LockEvent.renumbered) {
      const { number, fence } = read(Granted);
      if (!this.has(number)) return;
      this.told.set(number, fence);
      this.onGranted(number, fence);
    } else if (id === LockEvent.denied) {
      const { number, reason } = read(Denied);
      this.told.set(number, `denied ${reason}`);
    } else if (id === LockEvent.lost) {
      const { number, reason } = read(Lost);
      this.told.set(number, `lost ${reason}`);
    } else if (id === LockEvent.wanted) {
      const { number, mode, signal } = read(Wanted);
      this.wanted.push(`${number} ${mode === Mode.shared ? 'shared' : 'exclusive'} ${signal}`);
    } else if (id === LockEvent.holder) {
      const { fence, nodeId, mine } = read(Holder);
      this.holders.push(fence === 0n ? 'nobody' : `node ${nodeId}${mine ? ', this program' : ''}`);
    } else if (id === LockEvent.listed) this.listed.push(...read(Listed).items);
  }
}
