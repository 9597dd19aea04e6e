import { Clock, inject, Logger, Timers, TransportContext } from '@coterie/sdk';
import { thisMachine } from '@coterie/udp-sockets';
import { Knet } from './knet.js';
import { sealerOpener } from './sealing/open-sealer.js';

/** `totem.transport: knet` over the sockets of this machine. */
export class KnetTransport extends Knet {
  constructor(
    @inject(TransportContext) context: TransportContext,
    @inject(Logger) log: Logger,
    @inject(Timers) timers: Timers,
    @inject(Clock) clock: Clock,
  ) {
    const machine = thisMachine(log);
    super(context, log, timers, clock, {
      openSocket: machine.open,
      interfaces: machine,
      openSealer: sealerOpener(log),
    });
  }
}
