import { CsError, type Client, type Timer, type Timers } from '@coterie/sdk';
import { CfgEvent, CfgResponse, Shutdown, ShutdownQuestion } from './client-wire.js';

/** A shutdown about which programs are being asked. */
interface Poll {
  readonly asker: Client;
  readonly how: number;
  /** The programs that have not answered yet. */
  readonly waiting: Set<Client>;
  readonly refused: Set<Client>;
}

/**
 * Asks all programs that track shutdowns, except the one that has requested it, whether they object (exec/cfg.c,
 * check_shutdown_status). A program that disconnects does not object, whatever it has answered. One that does not
 * answer in time does.
 */
export class ShutdownPoll {
  private readonly trackers = new Set<Client>();
  private readonly timer: Timer;
  private poll: Poll | undefined;

  /**
   * @param timeout the timeout in milliseconds for the answers of the programs
   * @param agreed called when the daemon can shut down
   */
  constructor(
    timers: Timers,
    private readonly timeout: () => number,
    private readonly agreed: () => void,
  ) {
    this.timer = timers.timer(() => this.decide('late'));
  }

  /** Starts to ask. The asker gets its answer when all programs have answered. */
  begin(asker: Client, how: number): void {
    if (this.poll !== undefined) return asker.respond(CfgResponse.tryShutdown, CsError.EXIST);
    const waiting = new Set([...this.trackers].filter((client) => client !== asker));
    this.poll = { asker, how, waiting, refused: new Set() };
    this.timer.start(this.timeout());
    for (const client of waiting) this.ask(client, how);
    this.decide('answered');
  }

  /** Starts to ask the program about shutdowns, including the current one. */
  track(client: Client): void {
    if (this.trackers.has(client)) return;
    this.trackers.add(client);
    if (this.poll === undefined || client === this.poll.asker) return;
    this.poll.waiting.add(client);
    this.ask(client, this.poll.how);
  }

  /** Takes the answer of a program. Returns the result for that program. */
  reply(client: Client, yes: boolean): CsError {
    if (this.poll === undefined) return CsError.ACCESS;
    if (this.poll.waiting.delete(client) && !yes) this.poll.refused.add(client);
    this.decide('answered');
    return CsError.OK;
  }

  /** Stops asking the program. */
  forget(client: Client): void {
    this.trackers.delete(client);
    this.poll?.waiting.delete(client);
    this.poll?.refused.delete(client);
    this.decide('answered');
  }

  /** The program has disconnected. If it has requested the shutdown, that ends. */
  gone(client: Client): void {
    if (this.poll?.asker === client) {
      this.poll = undefined;
      this.timer.stop();
    }
    this.forget(client);
  }

  private ask(client: Client, how: number): void {
    client.dispatch(CfgEvent.shutdown, ShutdownQuestion, { how });
  }

  private decide(why: 'answered' | 'late'): void {
    const { poll } = this;
    if (poll === undefined || (why === 'answered' && poll.waiting.size > 0)) return;
    this.poll = undefined;
    this.timer.stop();
    const minded = poll.refused.size > 0 || why === 'late';
    const goes = !minded || poll.how === Shutdown.regardless;
    poll.asker.respond(CfgResponse.tryShutdown, goes ? CsError.OK : CsError.BUSY);
    if (goes) this.agreed();
  }
}
