import type { Duplex } from 'node:stream';
import { CHANNEL_LIMIT, type ProcessListener } from '../../ports/processes.js';

/** Milliseconds in which lines may still arrive through the channel after the process has ended. */
const DRAIN_TIMEOUT_MS = 100;

/** Lines of text to and from another process. */
export class LineChannel {
  private rest = '';

  constructor(
    private readonly socket: Duplex,
    private readonly listener: Pick<ProcessListener, 'line'>,
  ) {
    socket.setEncoding('utf8');
    socket.on('data', (text: string) => this.heard(text));
    socket.on('error', () => undefined);
  }

  say(line: string): void {
    if (this.socket.writableLength > CHANNEL_LIMIT) this.socket.destroy();
    else if (this.socket.writable) this.socket.write(`${line}\n`);
  }

  /**
   * Calls `run` after the program's last lines, with a timeout: a descendant of the program may keep the other end
   * open.
   */
  afterLastWords(run: () => void): void {
    if (this.socket.destroyed || this.socket.readableEnded) return run();
    const late = setTimeout(() => this.socket.destroy(), DRAIN_TIMEOUT_MS);
    this.socket.once('close', () => {
      clearTimeout(late);
      run();
    });
    this.socket.end();
  }

  private heard(text: string): void {
    let from = 0;
    for (let end = text.indexOf('\n'); end >= 0; end = text.indexOf('\n', from)) {
      const line = this.rest + text.slice(from, end);
      this.rest = '';
      from = end + 1;
      if (line.length > CHANNEL_LIMIT) return void this.socket.destroy();
      this.listener.line?.(line);
    }
    this.rest += text.slice(from);
    if (this.rest.length > CHANNEL_LIMIT) this.socket.destroy();
  }
}
