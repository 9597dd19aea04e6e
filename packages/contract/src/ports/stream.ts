import type { Peer, PeerCredentials } from './front-end.js';

/** An accepted stream, as the stream server uses it. */
export interface ByteStream {
  readonly peer: Peer;
  /** Sends `bytes`, and calls `written` when the peer's socket has taken them. After that they are overwritten. */
  write(bytes: Uint8Array, written: () => void): void;
  /** Resumes (true) or pauses (false) the calls of `data`. */
  flow(on: boolean): void;
  /** Ends the stream: at once if `now`, otherwise after it has sent everything. */
  close(now: boolean): void;
}

export interface ByteStreamEvents {
  /** The chunk may be overwritten once this call has returned and the flow is on. */
  data(chunk: Uint8Array): void;
  /** Called once, as the last event. */
  closed(): void;
}

/** Accepts streams. */
export interface StreamListener {
  /**
   * @param credentials finds the user at the other end; without it, only the permissions of the socket decide who may
   * connect
   * @throws CoterieError COTERIE_E_IPC_IN_USE, COTERIE_E_IPC_SOCKET
   */
  open(
    accepted: (stream: ByteStream) => ByteStreamEvents,
    credentials: PeerCredentials | undefined,
  ): Promise<void>;
  close(): Promise<void>;
  /** Calls `run` after the input that has arrived so far was handled. */
  defer(run: () => void): void;
}
