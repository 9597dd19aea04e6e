import { CoterieError } from '@coterie/contract';
import { Admitted } from '../wire/index.js';

/** The maximum number of events that wait for a slow `for await` loop, or for the guard. */
export const MAX_UNREAD_EVENTS = 8192;

/**
 * Holds back the events of one end user's listener for as long as the guard's answer is unknown. The node reports that
 * answer as the results of the live query `LISTEN`.
 */
export class Admission {
  /** Undefined while events may pass. */
  private held: unknown[] | undefined = [];
  /** How many of the held events had arrived when the guard's present run was announced. */
  private checked = 0;

  /** @param refused called once, and no event passes afterwards */
  constructor(
    private readonly pass: (payload: unknown) => void,
    private readonly refused: (error: Error) => void,
  ) {}

  offer(payload: unknown): void {
    if (this.held === undefined) return this.pass(payload);
    if (this.held.push(payload) <= MAX_UNREAD_EVENTS) return;
    const message = `${MAX_UNREAD_EVENTS} events wait for the guard, and more came in`;
    this.refuse(new CoterieError('COTERIE_E_CLIENT_OVERFLOW', message));
  }

  receive(result: string): void {
    const held = (this.held ??= []);
    if (result === Admitted.unknown) return void (this.checked = held.length);
    const released = held.splice(0, result === Admitted.yes ? held.length : this.checked);
    this.checked = 0;
    if (result === Admitted.yes) this.held = undefined;
    for (const payload of released) this.pass(payload);
  }

  /** Called for each new connection, whose node has yet to run the guard. */
  restart(): void {
    this.held ??= [];
  }

  /** Called when the program is told that it has missed events. It reads its data again, so older events would mislead it. */
  dropHeld(): void {
    this.held &&= [];
    this.checked = 0;
  }

  refuse(error: Error): void {
    this.held = [];
    this.refused(error);
  }
}
