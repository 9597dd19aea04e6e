import type { Clock, Logger } from '../ports/runtime.js';

const INTERVAL_MS = 60_000;
/** With more topics than these within one interval, further ones are not logged. */
const MAX_TOPICS = 256;

/**
 * Logs rate-limited warnings, for problems that may recur with every packet or request. At most one warning per minute
 * is logged for each topic. The field `before` of a log line is the number of warnings that were suppressed since the
 * previous line.
 */
export class Complaints {
  /** The oldest first. */
  private readonly topics = new Map<string, { readonly at: number; suppressed: number }>();

  constructor(
    private readonly log: Logger,
    private readonly clock: Clock,
  ) {}

  /**
   * Logs a warning, unless a warning with the same topic was logged within the last minute. Returns whether the warning
   * was logged.
   */
  warn(message: string, topic = message): boolean {
    const now = this.clock.now();
    const last = this.topics.get(topic);
    if (last !== undefined && now - last.at < INTERVAL_MS) {
      last.suppressed++;
      return false;
    }
    this.topics.delete(topic);
    if (!this.makeRoom(now)) return false;
    this.topics.set(topic, { at: now, suppressed: 0 });
    if (last?.suppressed) this.log.warn(message, { before: last.suppressed });
    else this.log.warn(message);
    return true;
  }

  /** Forgets earlier warnings, so that the next one is logged. */
  clear(): void {
    this.topics.clear();
  }

  private makeRoom(now: number): boolean {
    if (this.topics.size < MAX_TOPICS) return true;
    const [topic, { at }] = this.topics.entries().next().value!;
    return now - at >= INTERVAL_MS && this.topics.delete(topic);
  }
}
