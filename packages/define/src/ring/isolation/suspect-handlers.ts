import { reportProblem, type SyncDelivery, type Timer } from '@coterie/contract';
import { syncDelivery } from '@coterie/contract/host';
import type { Ports } from '../ports.js';
import { MessageId, SuspectHandler } from '../../wire/index.js';
import { ExpiringMap } from './expiring-map.js';

const SUSPICION_MS = 3_600_000;
const MAX_NAMES = 100;
const MAX_NAME_CHARS = 200;
const REFRESH_MS = 60_000;

/**
 * The commands and queries that have failed a trial. For an hour, all members give each call of them a trial
 * first, whatever its arguments.
 */
export class SuspectHandlers {
  readonly delivery: SyncDelivery = syncDelivery(
    MessageId.suspectHandler,
    SuspectHandler,
    ({ text, remainingMs }) => this.keep(text, Math.min(remainingMs, SUSPICION_MS)),
  );
  private readonly names: ExpiringMap<true>;
  private readonly refresh: Timer;

  constructor(
    private readonly engine: string,
    private readonly ports: Ports,
  ) {
    this.names = new ExpiringMap(ports.Clock, MAX_NAMES);
    this.refresh = ports.Timers.timer(() => this.show());
  }

  get isEmpty(): boolean {
    return this.names.isEmpty;
  }

  has(name: string): boolean {
    return this.names.get(name) === true;
  }

  add(name: string): void {
    this.keep(name, SUSPICION_MS);
    this.announce();
  }

  /** Also called for each new ring: the node that the work has killed restarts without knowing of it. */
  announce(): void {
    for (const [text, left] of this.names.remaining())
      this.ports.Outbox.send(MessageId.suspectHandler, SuspectHandler, {
        text,
        remainingMs: Math.floor(left),
      });
  }

  stop(): void {
    reportProblem(this.ports.Database, this.engine, 'fatal', undefined);
  }

  private keep(name: string, milliseconds: number): void {
    const [, left = 0] = this.names.remaining().find(([known]) => known === name) ?? [];
    if (name.length > MAX_NAME_CHARS || milliseconds <= left) return;
    this.names.set(name, true, milliseconds);
    this.show();
  }

  private show(): void {
    const names = this.names.remaining().map(([name]) => name);
    if (names.length === 0) return this.stop();
    this.refresh.start(REFRESH_MS);
    reportProblem(this.ports.Database, this.engine, 'fatal', {
      what: `The engine ${this.engine} has handlers that can end or block a node: ${names.sort().join(', ')}.`,
      hint: 'Look for native code, or for an allocation whose size depends on an argument. For the next hour, each call of these handlers is first tried in a child process, which is slow.',
    });
  }
}
