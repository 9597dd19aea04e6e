import { attempt, raw, type Cluster, type NodeId, type Stability } from '@coterie/sdk';
import { StoreMessage } from '../wire.js';
import { splitChunks, type Chunk } from './chunks.js';
import type { Part } from './commit-log.js';
import type { NodeFolder } from './files.js';
import { leadsTo } from './positions.js';

/** A node of 0.1.11 never answers, and neither does a node whose archive hangs. */
const ANSWER_MS = 2000;
/** Such a node is not asked again for this long, unless the ring changes. */
const SILENCE_MS = 30_000;
/** Far more than the largest chunk. */
const MAX_CHUNK_BYTES = 64 * 1024 * 1024;

/** The message `want`, in JSON. */
type Wanted = [
  request: number,
  peer: NodeId,
  engine: string,
  history: string,
  position: string,
  after: number,
  skip: number,
];
const WANTED_TYPES = 'number,number,string,string,string,number,number';

type History = Pick<NodeFolder, 'engine' | 'history'>;

/** What the archive needs of the ring. Only an engine can send messages. */
export interface Ring {
  readonly cluster: Pick<Cluster, 'nodeId' | 'nodes' | 'view' | 'quorate' | 'synchronising'>;
  /** Resolves to true when all members of a ring with quorum have received what was sent to it so far. */
  barrier(): Promise<boolean>;
  /**
   * Asks the other nodes for chunks that lead to a position.
   * @param after this node already has the commits up to this count
   */
  fetch(of: History, position: string, after: number): Promise<{ bytes: Buffer; first: Chunk } | undefined>;
}

export type PartSource = (
  of: History,
  position: string,
  after: number,
  skip: number,
) => Promise<Part | undefined>;

/** Sends and receives the archive's messages. It asks for one part at a time, so that writes hardly wait. */
export class RingLink implements Ring {
  private readonly parts = new Map<number, (part: Part | undefined) => void>();
  private readonly barriers = new Map<number, (hasPassed: boolean) => void>();
  /** The random start keeps the answers to an earlier process apart. */
  private requests = Math.floor(Math.random() * 2 ** 30);
  private readonly silentUntil = new Map<NodeId, number>();
  private lastSource: NodeId | undefined;

  constructor(
    readonly cluster: Cluster,
    private readonly stability: Stability,
    private readonly source: PartSource,
  ) {}

  ringChanged(): void {
    this.silentUntil.clear();
    for (const settle of this.barriers.values()) settle(false);
  }

  async barrier(): Promise<boolean> {
    const request = ++this.requests;
    return (await this.ask(this.barriers, request, StoreMessage.barrier, `${request}`)) === true;
  }

  async fetch(of: History, position: string, after: number): ReturnType<Ring['fetch']> {
    const { view, nodeId } = this.cluster;
    const peers = view.members
      .filter((node) => node !== nodeId && performance.now() >= (this.silentUntil.get(node) ?? 0))
      .sort((a, b) => Number(b === this.lastSource) - Number(a === this.lastSource));
    for (const peer of peers) {
      const bytes = await this.download(peer, of, position, after);
      const chunks = (bytes && splitChunks(bytes, '', 0)) ?? [];
      const isChain = chunks.every((each, at) => at === 0 || each.follows === chunks[at - 1]!.position);
      if (chunks.length === 0 || !isChain || !leadsTo(chunks.at(-1)!, position)) continue;
      this.lastSource = peer;
      return { bytes: bytes!, first: chunks[0]! };
    }
    return undefined;
  }

  barrierDelivered(message: Uint8Array, from: NodeId): void {
    const request = Number(Buffer.from(message).toString());
    if (from === this.cluster.nodeId)
      this.stability.reached((stable) => this.barriers.get(request)?.(stable));
  }

  wantDelivered(message: Uint8Array, from: NodeId): void {
    const wanted = attempt(() => JSON.parse(Buffer.from(message).toString()) as Wanted);
    if (!Array.isArray(wanted) || wanted.map((each) => typeof each).join() !== WANTED_TYPES) return;
    const [request, peer, engine, history, position, after, skip] = wanted;
    if (peer !== this.cluster.nodeId || skip < 0) return;
    const answer = (part?: Part): void => {
      const line = `${from} ${request} ${part?.total ?? 0}\n`;
      this.send(StoreMessage.part, Buffer.concat([Buffer.from(line), part?.bytes ?? Buffer.alloc(0)]));
    };
    this.source({ engine, history }, position, after, skip).then(answer, () => answer());
  }

  /** The message is the line `NODE REQUEST TOTAL`, and the bytes. */
  partDelivered(message: Uint8Array): void {
    const end = message.indexOf(0x0a);
    const [node, request, total] = Buffer.from(message.subarray(0, end)).toString().split(' ').map(Number);
    if (node === this.cluster.nodeId)
      this.parts.get(request!)?.({ bytes: Buffer.from(message.subarray(end + 1)), total: total! });
  }

  private async download(
    peer: NodeId,
    of: History,
    position: string,
    after: number,
  ): Promise<Buffer | undefined> {
    const parts: Buffer[] = [];
    for (let skip = 0; ;) {
      const wanted: Wanted = [++this.requests, peer, of.engine, of.history, position, after, skip];
      const { view } = this.cluster;
      const began = performance.now();
      const part = await this.ask(this.parts, wanted[0], StoreMessage.want, JSON.stringify(wanted));
      if (part === undefined && view === this.cluster.view && performance.now() - began > ANSWER_MS / 2)
        this.silentUntil.set(peer, performance.now() + SILENCE_MS);
      if (part === undefined || part.bytes.length === 0 || !(part.total <= MAX_CHUNK_BYTES)) return undefined;
      parts.push(part.bytes);
      if ((skip += part.bytes.length) >= part.total) return Buffer.concat(parts);
    }
  }

  /** Resolves to undefined if the message cannot be sent, or if no answer comes in time. */
  private ask<T>(
    waiting: Map<number, (answer: T) => void>,
    request: number,
    id: number,
    text: string,
  ): Promise<T | undefined> {
    let timer: NodeJS.Timeout;
    return new Promise<T | undefined>((resolve) => {
      waiting.set(request, resolve);
      timer = setTimeout(() => resolve(undefined), ANSWER_MS).unref();
      if (!this.send(id, Buffer.from(text))) resolve(undefined);
    }).finally(() => {
      clearTimeout(timer);
      waiting.delete(request);
    });
  }

  private send(id: number, message: Buffer): boolean {
    const { cluster } = this;
    return !cluster.synchronising && attempt(() => cluster.multicast(id, raw, message)) === true;
  }
}
