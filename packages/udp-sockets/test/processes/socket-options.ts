import { SendQueue } from '@coterie/sdk/transport';
import { Counters, type SocketOptions } from '../../dist/index.js';

export const LOOPBACK = '127.0.0.1';

/** The options of a socket that only sends. */
export function optionsAt(port: number): SocketOptions {
  return {
    bind: { address: LOOPBACK, port },
    share: false,
    broadcast: false,
    multicast: undefined,
    counters: new Counters(),
    queue: new SendQueue(),
    inbox: undefined,
    refused: () => undefined,
  };
}
