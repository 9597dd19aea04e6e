import { constants } from 'node:os';
import { DATA_LIMIT } from './channel.js';

/** Handles the messages that affect how a program is supervised. */
export interface ChannelListener {
  /** The listener itself responds to this message, because the program may have to wait for quorum. */
  start(): void;
  stop(): void;
  failed(): void;
  warn(signal: string): void;
}

/**
 * The supervisor's side of the line protocol that `channel.ts` describes. It checks and answers a program's messages,
 * and keeps the data that the program stores for its later instances.
 */
export class ChannelProtocol {
  private stored: Buffer = Buffer.alloc(0);

  constructor(private readonly listener: ChannelListener) {}

  receive(line: string, say: (answer: string) => void): void {
    const [kind, argument = '', ...more] = line.trim().split(' ');
    if (more.length > 0) return say('refused too many words');
    switch (kind) {
      case 'beat':
        return;
      case 'start':
      case 'failed':
        return this.listener[kind]();
      case 'stop':
        this.listener.stop();
        return say('ok');
      case 'warn':
        if (!Object.hasOwn(constants.signals, argument)) return say('refused no such signal');
        this.listener.warn(argument);
        return say('ok');
      case 'store':
        if (argument.length > Math.ceil(DATA_LIMIT / 3) * 4) return say('refused too much data');
        this.stored = Buffer.from(argument, 'base64');
        return say('ok');
      case 'load':
        return say(`ok ${this.stored.toString('base64')}`.trimEnd());
      default:
        return say('refused unknown word');
    }
  }
}
