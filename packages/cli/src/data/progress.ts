import type { CoterieError } from '@coterie/sdk';

const TERMINAL_INTERVAL_MS = 200;
const LOG_INTERVAL_MS = 5000;

/**
 * Tells on the standard error how far a long job is: in one line on a terminal, and otherwise in a line now and then.
 */
export class Progress implements Disposable {
  private readonly intervalMs = process.stderr.isTTY ? TERMINAL_INTERVAL_MS : LOG_INTERVAL_MS;
  private shownAt = performance.now();
  private isShown = false;

  /** @param share of the whole job, if that is known */
  show(rows: number, share?: number): void {
    if (performance.now() < this.shownAt + this.intervalMs) return;
    this.shownAt = performance.now();
    const text = `${rowsText(rows)}${share === undefined ? '' : ` (${Math.floor(100 * Math.min(1, share))}%)`}`;
    this.isShown = process.stderr.isTTY;
    process.stderr.write(this.isShown ? `\r${text}\x1b[K` : `${text}\n`);
  }

  [Symbol.dispose](): void {
    if (this.isShown) process.stderr.write('\r\x1b[K');
  }
}

export function rowsText(rows: number): string {
  return `${rows} ${rows === 1 ? 'row' : 'rows'}`;
}

/** Whether the answer to a request is missing, because the connection has ended or the cluster did not respond. */
export function isUnanswered(error: unknown): boolean {
  const { code, mayHaveTakenEffect } = error as CoterieError;
  return (
    mayHaveTakenEffect === true ||
    /^COTERIE_E_(CLIENT|CALL)_(ABSENT|LOST|TIMEOUT|UNANSWERED|UNAVAILABLE)$/.test(code)
  );
}

/**
 * Continues the message of an error that has ended a job of many transactions. Returns an empty string if the job has
 * certainly changed nothing.
 * @param rows the number of rows whose change the node has confirmed
 */
export function rerunAdvice(error: unknown, rows: number, done: 'written' | 'changed' | 'deleted'): string {
  const isOpen = isUnanswered(error);
  if (rows === 0 && !isOpen) return '';
  const state =
    rows === 0
      ? `Some rows may have been ${done}`
      : `${isOpen ? 'At least ' : ''}${rowsText(rows)} ${done} so far`;
  return `. ${state}: mend the cause, and run the command again`;
}
