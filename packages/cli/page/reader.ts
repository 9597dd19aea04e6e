import { ask } from './ask.js';
import { setText } from './element.js';
import { moment } from './numbers.js';

/** Milliseconds before a read that has failed is repeated. */
const RETRY = 2000;

/** Reads the rows of a view, says how old they are, and tries again until it succeeds. */
export class Reader<T extends { readonly at: number; readonly missing?: string }> {
  /** What a repeated read asks for. */
  url = '';
  private request: AbortController | undefined;
  /** When the rows on the page were read. */
  private at: number | undefined;
  /** When the next read is due, by the clock of this page. */
  private due = 0;
  private ring: string | undefined;

  /** @param note stands before the rows */
  constructor(
    private readonly note: HTMLElement,
    private readonly draw: (answer: T) => void,
  ) {}

  /** Reads other rows, and says so meanwhile. */
  begin(url: string): Promise<void> {
    this.at = undefined;
    this.say('Reading…', false);
    return this.read(url);
  }

  async read(url: string = this.url): Promise<void> {
    this.url = url;
    this.due = Infinity;
    this.request?.abort();
    const { signal } = (this.request = new AbortController());
    try {
      const answer = await ask<T>(url, signal);
      this.draw(answer);
      this.at = answer.missing === undefined ? answer.at : undefined;
      this.say(answer.missing ?? `Read at ${moment(answer.at)}.`, false);
      if (answer.missing !== undefined) this.due = performance.now() + RETRY;
    } catch (error) {
      if (!signal.aborted) this.fail((error as Error).message);
    }
  }

  /**
   * Reads again after a failure, and after a change of the ring, with which the node may have received other data.
   * @param ring undefined while the daemon does not respond
   */
  follow(ring: string | undefined): void {
    const isNew = ring !== this.ring;
    this.ring = ring;
    if (ring === undefined) this.fail('The daemon is not responding.');
    else if (isNew || performance.now() > this.due) void this.read();
  }

  private fail(reason: string): void {
    this.due = performance.now() + RETRY;
    const what =
      this.at === undefined
        ? 'Cannot read this'
        : `These rows are from ${moment(this.at)}, and cannot be refreshed`;
    this.say(`${what}: ${reason}`, true);
  }

  private say(text: string, isStale: boolean): void {
    setText(this.note, text);
    this.note.classList.toggle('stale', isStale);
  }
}
