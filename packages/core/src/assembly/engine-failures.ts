import type { CounterRegistry } from '@coterie/observe';
import { CoterieError, type Clock, type Timers } from '@coterie/sdk';
import { START_TIMEOUT, within } from '../plugins/load.js';
import { closeFollowers, loadFollowers, type RunningEngine } from '../engines/running-engine.js';
import { STOP_TIMEOUT } from './started-parts.js';

/** After so many restarts within so many milliseconds an engine is disabled. */
const MOST_RESTARTS = 3;
const RESTART_PERIOD = 60_000;

export interface FailurePorts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly counters: CounterRegistry;
  /** Suspends the engine, disconnects its clients, ends its ports, and takes it out of synchronisation. */
  retire(running: RunningEngine, reason: string): void;
  /** Replaces the instance of a retired engine. The new one stays suspended. */
  renew(running: RunningEngine): void;
  /** Makes the members form a new ring. In its synchronisation they learn which engines take part. */
  gather(): void;
  /** Ends the daemon: it cannot go on. */
  fail(error: CoterieError): void;
  /** True: the daemon is about to leave. */
  leaving(): boolean;
}

/**
 * Decides what happens to an engine that threw in code that runs on the other members too. `FailurePolicy` of the SDK
 * has the choices.
 */
export class EngineFailures {
  /** For each engine, the times of its recent restarts in milliseconds of the clock. */
  private readonly restarts = new Map<RunningEngine, readonly number[]>();

  constructor(private readonly ports: FailurePorts) {}

  /** An engine threw in `where`, so its state may differ from that of the other members. One that has `looped` cannot continue: it was stopped halfway. */
  suspect(running: RunningEngine, where: string, looped = false): void {
    const { identity, policy, participation } = running;
    if ((policy === 'continue' && !looped) || participation.disabled) return;
    const cause = `${where} ${looped ? 'exceeded its timeout' : 'threw'}`;
    if (policy === 'stop') {
      this.ports.fail(new CoterieError('COTERIE_E_ENGINE_FAILED', `${identity.name}: ${cause}`));
    } else if (policy === 'restart') this.restart(running, cause);
    else this.disable(running, cause);
  }

  private disable(running: RunningEngine, reason: string): void {
    this.ports.retire(running, reason);
    this.later(() => {
      this.ports.gather();
      return this.stop(running);
    });
  }

  private restart(running: RunningEngine, cause: string): void {
    const now = this.ports.clock.now();
    const lately = (this.restarts.get(running) ?? []).filter((at) => now - at < RESTART_PERIOD);
    if (lately.length >= MOST_RESTARTS) {
      return this.disable(running, `${cause}, after ${MOST_RESTARTS} restarts within a minute`);
    }
    this.restarts.set(running, [...lately, now]);
    this.ports.counters.at(`stats.${running.identity.name}.restarts`).value++;
    this.ports.retire(running, `${cause}, so it is started again`);
    this.later(() => this.begin(running));
  }

  /** Starts another instance of a retired engine. If it cannot be started, the engine stays disabled. */
  private async begin(running: RunningEngine): Promise<void> {
    const { ports } = this;
    const { identity, guard } = running;
    await this.stop(running);
    if (ports.leaving()) return;
    const old = running.engine;
    try {
      ports.renew(running);
      await loadFollowers(running);
      const started = Promise.resolve(guard.enclose('start', () => running.engine.start?.(), false)());
      await within(START_TIMEOUT, ports.timers, `starting engine ${identity.name}`, started);
    } catch (error) {
      guard.failedLocally('starting again', error);
      ports.retire(running, `it could not be started again: ${String(error)}`);
      ports.gather();
      // The new instance may have opened something before it failed.
      if (running.engine !== old) await this.stop(running);
      return;
    }
    if (ports.leaving()) return this.stop(running);
    running.participation.disabled = false;
    ports.gather();
  }

  private async stop(running: RunningEngine): Promise<void> {
    const { identity, engine, guard } = running;
    const stopping = (async () => engine.stop?.())().finally(() => closeFollowers(running));
    await within(STOP_TIMEOUT, this.ports.timers, `stopping engine ${identity.name}`, stopping).catch(
      (error: unknown) => guard.failedLocally('stop', error),
    );
  }

  /**
   * Waits for the next turn of the event loop: now the ring may still be delivering a message, or the engine may
   * still be running.
   */
  private later(step: () => Promise<void>): void {
    this.ports.timers.timer(() => void step()).start(0);
  }
}
