import { CsError, empty, type Client, type Clients, type Clock, type Infer, type Logger } from '@coterie/sdk';
import {
  Quorum,
  SamEvent,
  SamRequest,
  recoveries,
  states,
  type Register,
  type Report,
} from './client-wire.js';
import type { Ledger } from './ledger.js';

/** The minimum interval between two warnings about the restarts of one program. */
const WARNING_INTERVAL_MS = 10_000;

/** The program that a connection supervises, as it has reported it. */
interface Registration {
  readonly id: string;
  readonly name: string;
  readonly recovery: string;
  readonly pollPeriod: bigint;
  /** The clients that wait for the end of the program. */
  readonly stoppers: Set<Client>;
  /** The restarts that the latest warning has named, and its time. */
  warned: { readonly restarts: number; readonly at: number };
}

export type ClientState = Registration | undefined;

/** The programs of this node that other processes supervise and report on. */
export class Registrations {
  constructor(
    private readonly clients: Clients<ClientState>,
    private readonly ledger: Ledger,
    private readonly clock: Clock,
    private readonly log: Logger,
  ) {}

  /**
   * Registers a program. The answer is EXIST if this connection, or another one for the same process, has done so
   * before.
   */
  register(client: Client<ClientState>, { pid, recovery, interval, name }: Infer<typeof Register>): CsError {
    const policy = recoveries[recovery];
    if (policy === undefined || pid === 0 || !fitsDatabase(name)) return CsError.INVALID_PARAM;
    const id = `${pid}`;
    if (client.state !== undefined || this.find(id) !== undefined) return CsError.EXIST;
    client.state = {
      id,
      name,
      recovery: policy,
      pollPeriod: BigInt(interval),
      stoppers: new Set(),
      warned: { restarts: 0, at: -Infinity },
    };
    return CsError.OK;
  }

  report(client: Client<ClientState>, { state, over, heard, ...rest }: Infer<typeof Report>): CsError {
    const registration = client.state;
    const recorded = states[state];
    if (registration === undefined) return CsError.BAD_HANDLE;
    if (recorded === undefined || !fitsDatabase(rest.reason)) return CsError.INVALID_PARAM;
    const { id, name, recovery, pollPeriod, stoppers } = registration;
    if (over !== 0 && recorded === 'failed')
      this.log.error(`${title(registration)}: not restarted: ${rest.reason}`);
    else if (over === 0 && recorded === 'stopped' && rest.pid === 0) this.restarting(registration, rest);
    if (over !== 0) {
      client.state = undefined;
      answer(stoppers, CsError.OK);
    }
    // As with libsam, a program that has ended with success leaves no record.
    if (over !== 0 && recorded !== 'failed') this.ledger.forget(id);
    else {
      this.ledger.write({ id, name, recovery, pollPeriod, state: recorded, supervisor: 'client', ...rest });
      if (heard !== 0) this.ledger.alive(id);
    }
    return CsError.OK;
  }

  /** The supervisor has disconnected, so the state of its program is no longer known. */
  disconnected(client: Client<ClientState>): void {
    for (const other of this.clients) other.state?.stoppers.delete(client);
    const registration = client.state;
    if (registration === undefined) return;
    if (this.ledger.has(registration.id)) {
      this.ledger.state(registration.id, 'failed', 'its supervisor disconnected unexpectedly');
      this.log.warn(`${title(registration)}: its supervisor has disconnected, so its state is unknown`);
    }
    answer(registration.stoppers, CsError.FAILED_OPERATION);
  }

  /**
   * Asks the supervisor to stop its program. `asker` gets a response when that is done. Returns false if there is no
   * such supervisor.
   */
  stop(id: string, asker: Client): boolean {
    const supervisor = this.find(id);
    if (supervisor === undefined) return false;
    supervisor.state?.stoppers.add(asker);
    supervisor.dispatch(SamEvent.stop, empty, undefined);
    return true;
  }

  quorum(quorate: boolean): void {
    for (const client of this.clients) {
      if (client.state !== undefined) {
        client.dispatch(SamEvent.quorum, Quorum, { quorate: quorate ? 1 : 0 });
      }
    }
  }

  private restarting(
    registration: Registration,
    { restarts, reason }: Pick<Infer<typeof Report>, 'restarts' | 'reason'>,
  ): void {
    const { warned } = registration;
    const at = this.clock.now();
    if (restarts <= warned.restarts || at - warned.at < WARNING_INTERVAL_MS) return;
    registration.warned = { restarts, at };
    this.log.warn(`${title(registration)}: ${reason}; restarting (restart ${restarts})`);
  }

  private find(id: string): Client<ClientState> | undefined {
    for (const client of this.clients) if (client.state?.id === id) return client;
    return undefined;
  }
}

function title({ name, id }: Registration): string {
  return `${name}, supervised by process ${id}`;
}

/** The database does not accept text with a NUL. */
function fitsDatabase(text: string): boolean {
  return !text.includes('\0');
}

function answer(stoppers: Set<Client>, error: CsError): void {
  for (const client of stoppers) client.respond(SamRequest.stop, error);
  stoppers.clear();
}
