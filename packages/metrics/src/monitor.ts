import type {
  Clock,
  Database,
  HttpAnswer,
  HttpRequest,
  Links,
  Nodelist,
  Observations,
  Timers,
  Votes,
} from '@coterie/sdk';
import { createExposition, type Exposition } from './exposition.js';
import { LoopDelay } from './loop-delay.js';
import { supervisedPrograms } from './programs.js';
import { plain, readiness } from './readiness.js';
import { pluginCounts, type Reading } from './reading.js';
import { RingRecord } from './ring-record.js';

/**
 * Milliseconds for which everybody gets the same text. A little less than a second, so that a scrape a second gets new
 * ones.
 */
const FRESH = 900;

export interface MonitorPorts {
  readonly observations: Observations;
  readonly database: Database;
  readonly nodelist: Nodelist;
  readonly links: Links;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly votes: Votes | undefined;
}

/** Measures the node, and answers what monitoring asks. */
export class Monitor {
  private readonly exposition: Exposition;
  private readonly ring: RingRecord;
  private readonly loop: LoopDelay;
  private readonly unwatch: () => void;
  private writtenAt = -Infinity;
  private text: Promise<string> = Promise.resolve('');

  constructor(
    private readonly ports: MonitorPorts,
    compatibleNames: boolean,
  ) {
    const { clock, timers, observations } = ports;
    this.exposition = createExposition(compatibleNames);
    this.ring = new RingRecord(clock, observations.synchronised);
    this.loop = new LoopDelay(clock, timers);
    this.unwatch = observations.watch({
      tokenForwarded: () => this.ring.tokenForwarded(),
      stateChanged: (state, reason, code) => this.ring.stateChanged(state, reason, code),
      synchronisationEnded: () => this.ring.synchronisationEnded(),
      delaySampled: (intervalMs, delayMs) => this.loop.add(intervalMs, delayMs),
    });
    this.loop.start();
  }

  /** Ends the measurements. */
  stop(): void {
    this.unwatch();
    this.loop.stop();
  }

  async answer({ path, query }: HttpRequest): Promise<HttpAnswer> {
    switch (path) {
      case '/metrics':
        return { status: 200, type: this.exposition.type, body: await this.metrics() };
      case '/livez':
        return plain(200, 'alive');
      case '/readyz':
        return readiness(this.ports.observations, query.has('quorate'), {
          quarantine: this.quarantine,
          lacksHttp: this.ports.database.get('runtime.http.listening')?.value === 0,
        });
      default:
        return plain(404, 'ask for /metrics, /livez, /readyz or /readyz?quorate');
    }
  }

  private metrics(): Promise<string> {
    const now = this.ports.clock.now();
    if (now - this.writtenAt >= FRESH) {
      this.writtenAt = now;
      this.text = this.exposition.text(this.read());
    }
    return this.text;
  }

  private read(): Reading {
    const { observations, database, nodelist, links, votes } = this.ports;
    const counts = observations.counts();
    return {
      ...{ observations, database, nodelist, counts },
      plugins: pluginCounts(counts),
      engines: observations.engines,
      links: links.status(),
      votes: votes?.count(),
      rotations: this.ring.rotations,
      interruptions: this.ring.interruptions,
      changes: this.ring.changes,
      loopDelays: this.loop.delays,
      programs: supervisedPrograms(database),
      sick: ['quarantined', 'flapping'].flatMap((state) =>
        database.keys(`runtime.ring.${state}.`).map((key) => [key.split('.')[3]!, state] as const),
      ),
      setting: (key) => String(database.get(key)?.value ?? ''),
    };
  }

  /** The evidence against this node, if it is quarantined. It is then alone in its ring. */
  private get quarantine(): string | undefined {
    const { database, observations } = this.ports;
    const { members } = observations.view;
    return members.length === 1
      ? database.get(`runtime.ring.quarantined.${members[0]}`)?.value.toString()
      : undefined;
  }
}
