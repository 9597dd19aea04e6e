import { CsError } from '@coterie/sdk';
import {
  ClientEvent,
  ClientRequest,
  ClientResponse,
  Configuration,
  DELIVER_RING,
  Deliver,
  Guarantee,
  Join,
  Leave,
  McastRequestHead,
  RingConfiguration,
  Stable,
  TELL_STABLE,
  unbounded,
} from '@coterie/engine-cpg/messages';
import type { Address, Happening } from '../trace/event.js';
import type { SimulatedClient, Frame } from './client.js';
import type { SimulatedCluster } from './cluster.js';
import type { SimulatedNode } from './node.js';

const CPG = 2;
const AGAIN = 20;
/** Each message begins with its number and is filled with it, so that damage shows. */
const NUMBER_SIZE = 4;
const DAMAGED = -1;

/**
 * A simulated program that joins a process group, sends numbered messages, and records what it receives in the trace.
 */
export class CpgProgram {
  /** The members of the group, according to the latest configuration event. */
  members: readonly Address[] = [];
  state: 'joining' | 'joined' | 'leaving' | 'gone' = 'joining';
  /** The number of messages that the program has sent. */
  sent = 0;
  /** The number of the last message received from each sender, keyed by the sender's pid. */
  readonly heardLast = new Map<number, number>();
  readonly client: SimulatedClient;
  /** Whether the next message is stable, if it requests safe delivery. */
  private stable: boolean | undefined;

  /** @param pid a process id that is unique in the whole run */
  constructor(
    private readonly cluster: SimulatedCluster,
    readonly node: SimulatedNode,
    readonly group: string,
    readonly pid: number,
  ) {
    this.client = node.connect(CPG);
    this.client.onFrame = (frame) => this.heard(frame);
    this.client.onClosed = () => this.gone();
    if (this.client.connected) this.join();
    else this.gone();
  }

  /**
   * Sends a message of `size` bytes (at least 4), using safe delivery if `safe` is true. Returns false if the program
   * is not a member of the group.
   */
  say(size: number, safe = false): boolean {
    if (this.state !== 'joined') return false;
    const number = ++this.sent;
    const data = new Uint8Array(Math.max(size, NUMBER_SIZE));
    data.fill(number, NUMBER_SIZE);
    new DataView(data.buffer).setUint32(0, number, true);
    this.record({ kind: 'submit', group: this.group, pid: this.pid, number });
    const guarantee = safe ? Guarantee.SAFE : Guarantee.AGREED;
    this.client.request(ClientRequest.MCAST, McastRequestHead, { guarantee, length: data.length }, data);
    return true;
  }

  leave(): void {
    if (this.state !== 'joined') return;
    this.state = 'leaving';
    this.askLeave();
  }

  /** Kills the program. */
  disconnect(): void {
    this.client.disconnect();
  }

  private join(): void {
    const request = { group: unbounded(this.group), pid: this.pid, flags: DELIVER_RING | TELL_STABLE };
    this.client.request(ClientRequest.JOIN, Join, request);
  }

  private askLeave(): void {
    this.client.request(ClientRequest.LEAVE, Leave, { group: unbounded(this.group), pid: this.pid });
  }

  private heard(frame: Frame): void {
    if (frame.kind === 'event') this.event(frame);
    else if (frame.error !== CsError.OK) this.refused(frame);
  }

  private refused({ id, error }: Frame): void {
    const again = (ask: () => void) =>
      this.cluster.schedule.after(AGAIN, () => {
        if (this.client.connected) ask();
      });
    if (error !== CsError.TRY_AGAIN) this.disconnect();
    else if (id === ClientResponse.JOIN) again(() => this.join());
    else if (id === ClientResponse.LEAVE) again(() => this.askLeave());
  }

  private event({ id, body }: Frame): void {
    const { group, pid } = this;
    if (id === ClientEvent.DELIVER) {
      const { data, ...from } = must(Deliver.decode(body, 0, body.byteLength));
      const number = numberOf(data);
      this.heardLast.set(from.pid, number);
      const sender = { nodeId: from.nodeId, pid: from.pid };
      const { stable } = this;
      this.stable = undefined;
      this.record({
        kind: 'hear',
        group,
        pid,
        from: sender,
        number,
        ...(stable !== undefined && { stable }),
      });
    } else if (id === ClientEvent.STABLE) {
      this.stable = must(Stable.decode(body, 0, body.byteLength)).stable !== 0;
    } else if (id === ClientEvent.CONFIGURATION) {
      const { members, joined, left } = must(Configuration.decode(body, 0, body.byteLength));
      this.members = members.map(({ nodeId, pid: process }) => ({ nodeId, pid: process }));
      this.record({ kind: 'group', group, pid, members: this.members, joined, left });
      if (joined.some((process) => process.pid === pid) && this.state === 'joining') this.state = 'joined';
      if (left.some((process) => process.pid === pid)) this.client.disconnect();
    } else if (id === ClientEvent.RING) {
      const { representative, sequence, members } = must(RingConfiguration.decode(body, 0, body.byteLength));
      this.record({ kind: 'group-ring', group, pid, ring: { representative, sequence }, members });
    }
  }

  private gone(): void {
    if (this.state === 'gone') return;
    this.state = 'gone';
    this.record({ kind: 'gone', group: this.group, pid: this.pid });
  }

  private record(happening: Happening): void {
    this.cluster.trace.record(this.node.id, this.node.life, happening);
  }
}

function numberOf(data: Uint8Array): number {
  if (data.length < NUMBER_SIZE) return DAMAGED;
  const number = new DataView(data.buffer, data.byteOffset).getUint32(0, true);
  const last = data.length - 1;
  for (const at of [NUMBER_SIZE, last >> 1, last]) {
    if (at >= NUMBER_SIZE && at <= last && data[at] !== (number & 0xff)) return DAMAGED;
  }
  return number;
}

function must<T>(decoded: { ok: true; value: T } | { ok: false; reason: string }): T {
  if (!decoded.ok) throw new TypeError(`the daemon sent a malformed message: ${decoded.reason}`);
  return decoded.value;
}
