import { type ByteStream, type ByteStreamEvents, type StreamListener } from '@coterie/core';
import { UnixListener, serve } from '@coterie/platform';
import type { Logger } from '@coterie/sdk';
import type { StreamSocket } from '@coterie/sdk/client';

/** Programs in this process may do everything. */
const OWNER = { pid: process.pid, uid: process.getuid?.() ?? -1, gid: process.getgid?.() ?? -1 };

/** Takes the clients of this process, each over a port of its own, and those of other processes over a Unix socket. */
export class PortListener implements StreamListener {
  private accepted: ((stream: ByteStream) => ByteStreamEvents) | undefined;
  private readonly unix: UnixListener | undefined;

  /** @param socket undefined: there is none */
  constructor(socket: string | undefined, log: Pick<Logger, 'warn' | 'error'>) {
    this.unix = socket === undefined ? undefined : new UnixListener(socket, log);
  }

  async open(accepted: (stream: ByteStream) => ByteStreamEvents): Promise<void> {
    await this.unix?.open(accepted);
    this.accepted = accepted;
  }

  async close(): Promise<void> {
    this.accepted = undefined;
    await this.unix?.close();
  }

  defer(run: () => void): void {
    setImmediate(run);
  }

  /** Returns false if the node does not listen. */
  connect(stream: StreamSocket): boolean {
    if (this.accepted !== undefined) serve(stream, OWNER, this.accepted);
    return this.accepted !== undefined;
  }
}
