import { getSystemErrorName } from 'node:util';
import { loadNative } from '@coterie/sdk/native';
import type { SendQueue } from '@coterie/sdk/transport';
import { companionProgram } from './companion.js';
import type { Inbox } from './inbox.js';
import {
  BUFFER_SIZE,
  type Endpoint,
  type Goodbye,
  type OpenSocket,
  type SocketOptions,
  type Source,
  type UdpSocket,
} from './socket.js';

/** The exports of native/addon.cc. */
export interface Addon {
  readonly Socket: new (options: object) => NativeHandle;
  /** The number of counters that the addon knows. */
  readonly counters: number;
}

/** The methods that the addon has in the same form as a socket. */
type Alike = 'setPeers' | 'setSources' | 'setOwn' | 'setLoopback' | 'drain' | 'stranger' | 'close';

interface NativeHandle extends Pick<UdpSocket, Alike> {
  setSlab(bytes: Uint8Array): void;
  setSegmentation(on: boolean): void;
  setGoodbye(
    program: string,
    datagrams: readonly Uint8Array[],
    peers: readonly Endpoint[],
    delay: number,
  ): number;
  send(count: number, memory: readonly Uint8Array[]): number;
  buffers(): [receive: number, send: number];
}

/** @throws Error if the addon does not load on this machine */
export function loadAddon(): Addon {
  return loadNative<Addon>(new URL('../', import.meta.url));
}

/** A socket with batched system calls: recvmmsg with UDP_GRO, sendmmsg with UDP_SEGMENT. */
export class NativeSocket implements UdpSocket {
  readonly buffers: { readonly receive: number; readonly send: number };
  private readonly handle: NativeHandle;
  /**
   * The reference through which the addon's callbacks reach this socket. The addon keeps its callbacks as long as
   * `handle` exists, so {@link close} must clear it. Otherwise neither object could be collected.
   */
  private readonly reference: { socket: NativeSocket | undefined } = { socket: this };
  private readonly refused: (code: string) => void;

  static opener(addon: Addon): OpenSocket {
    // The constructor throws the system's errors, and `async` turns them into rejections.
    return async (options) => new NativeSocket(addon, options);
  }

  private constructor(addon: Addon, options: SocketOptions) {
    const { inbox, counters } = options;
    this.refused = options.refused;
    const { reference } = this;
    this.handle = new addon.Socket({
      ...options,
      counters: counters.values,
      buffer: options.buffer ?? BUFFER_SIZE,
      onBatch: (count: number, slabFull: boolean) => reference.socket?.onBatch(inbox!, count, slabFull),
    });
    if (inbox) this.handle.setSlab(inbox.bytes);
    const [receive, send] = this.handle.buffers();
    this.buffers = { receive, send };
  }

  setPeers(peers: readonly Endpoint[]): void {
    this.handle.setPeers(peers);
  }

  setSources(sources: readonly Source[] | undefined, unlisted?: number): void {
    this.handle.setSources(sources, unlisted);
  }

  setOwn(own: Endpoint): void {
    this.handle.setOwn(own);
  }

  setLoopback(on: boolean): void {
    this.handle.setLoopback(on);
  }

  setSegmentation(on: boolean): void {
    this.handle.setSegmentation(on);
  }

  setGoodbye(goodbye: Goodbye | undefined): string | undefined {
    const program = companionProgram();
    if (program === undefined) return undefined;
    const { datagrams = [], peers = [], delay = 0 } = goodbye ?? {};
    const error = this.handle.setGoodbye(program, datagrams, peers, delay);
    if (error === 0) return undefined;
    return `Cannot start ${program} (${getSystemErrorName(-error)}): after a crash of this node, the others wait for the token and consensus timeouts`;
  }

  send(queue: SendQueue): void {
    const error = this.handle.send(queue.count, queue.memory);
    if (error !== 0) this.refused(getSystemErrorName(-error));
  }

  drain(): void {
    this.handle.drain();
  }

  stranger(): string | undefined {
    return this.handle.stranger();
  }

  close(): void {
    this.reference.socket = undefined;
    this.handle.close();
  }

  // oxlint-disable-next-line no-unused-private-class-members -- the callback of the addon calls it
  private onBatch(inbox: Inbox, count: number, slabFull: boolean): void {
    if (count > 0) inbox.deliver(count);
    if (slabFull) {
      inbox.renew();
      this.handle.setSlab(inbox.bytes);
    }
  }
}
