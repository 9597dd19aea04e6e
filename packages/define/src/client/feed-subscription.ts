import { randomBytes } from 'node:crypto';
import { BroadcastChannel, receiveMessageOnPort, type MessagePort } from 'node:worker_threads';
import { Arena } from '../storage/memory/arena.js';
import { CHUNKS } from '../storage/memory/directory.js';
import { Control, LAYOUT, type Reader } from '../workers/queries/control.js';
import type { FeedNote } from '../workers/queries/feed-protocol.js';
import type { HeldView, Report } from '../handlers/query-job.js';

/** A program's end of a `Feed`. */
export class Subscription {
  readonly name = `coterie-tables-${randomBytes(12).toString('base64url')}`;
  /** Undefined until a node in this process has answered. */
  node: Pick<FeedNote & { kind: 'store' }, 'source' | 'pools'> | undefined;
  private readonly channel = new BroadcastChannel(this.name).unref();
  private control: Control | undefined;
  private arena = new Arena();
  private isClosed = false;

  constructor() {
    this.channel.onmessage = (message) => this.heard((message as { data: FeedNote }).data);
  }

  /** Handles the queued notes, without a turn of the event loop. Returns whether there were any. */
  drain(): boolean {
    let count = 0;
    // Node.js takes a channel in place of a port.
    const port = this.channel as unknown as MessagePort;
    for (let next; !this.isClosed && (next = receiveMessageOnPort(port)) !== undefined; count++)
      this.heard(next.message as FeedNote);
    return count > 0;
  }

  /** Pins the last safe version. Returns undefined if the query has to go to the node. */
  hold(reader: Reader): HeldView | undefined {
    const { control, arena } = this;
    if (control === undefined) return undefined;
    const published = control.pin(reader);
    if (published !== undefined && this.hasMemoryOf(published.root)) {
      const { root, now, unsafeKeys } = published;
      return { arena, root, now, unsafeKeys, release: () => control.unpin(reader) };
    }
    control.unpin(reader);
    return this.drain() ? this.hold(reader) : undefined;
  }

  report(report: Report): void {
    if (!this.isClosed) this.channel.postMessage(report);
  }

  close(): void {
    this.isClosed = true;
    this.channel.close();
    this.control = undefined;
    this.forgetStore();
  }

  private hasMemoryOf(root: number): boolean {
    const { arena } = this;
    return root === 0 || (arena.has(root) && arena.word(root, CHUNKS) <= arena.chunks.length);
  }

  private heard(note: FeedNote): void {
    if (note.kind === 'chunks') return note.chunks.forEach((chunk) => this.arena.add(chunk));
    this.forgetStore();
    if (note.layout !== LAYOUT) return;
    this.control = new Control(note.control);
    this.node = note;
  }

  private forgetStore(): void {
    this.arena.abandon();
    this.arena = new Arena();
  }
}
