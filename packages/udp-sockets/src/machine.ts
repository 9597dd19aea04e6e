import type { Logger } from '@coterie/sdk';
import type { Family } from '@coterie/sdk/transport';
import { interfaceOf, isLocal, isRunning, isUsable, mtuOf, numberOf } from './local-address.js';
import { chooseSockets } from './open-socket.js';
import type { OpenSocket } from './socket.js';

/** The machine as a transport over UDP sees it. A simulation has its own. */
export interface Machine {
  readonly open: OpenSocket;
  /** The name of the running interface that has the address; undefined if there is none or if it is unknown. */
  interfaceOf(address: string): string | undefined;
  /** The number of an interface; a new interface of the same name has another one. Undefined if it is unknown. */
  numberOf(device: string | undefined): number | undefined;
  /** The MTU of an interface; undefined if it is unknown. */
  mtuOf?(device: string | undefined): number | undefined;
  isLocal(address: string): boolean;
  /** Whether packets can be sent from the address now. `device` is the interface that had the address, if known. */
  isUsable(address: string, family: Family, device: string | undefined): Promise<boolean>;
  /** Whether the interface with the address is up and has a carrier. */
  isRunning?(address: string): boolean;
  /** Runs a function in the next turn of the event loop. */
  soon(run: () => void): void;
}

/** The real machine. {@link chooseSockets} decides on its kind of sockets when the first one is opened. */
export function thisMachine(log: Logger): Machine {
  let chosen: OpenSocket | undefined;
  return {
    open: async (options) => {
      chosen ??= chooseSockets(process.env['COTERIE_UDP_SOCKETS'], log);
      return chosen(options);
    },
    interfaceOf,
    numberOf,
    mtuOf,
    isLocal,
    isUsable,
    isRunning,
    soon: setImmediate,
  };
}
