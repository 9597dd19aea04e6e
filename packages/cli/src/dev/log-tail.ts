import { closeSync, openSync, readSync } from 'node:fs';
import { StringDecoder } from 'node:string_decoder';
import { paint, printable } from '@coterie/cli-kit';
import type { NodePlace } from './node-process.js';

/** A line of the daemon's log: its level, its subsystem and its message. */
const LINE = /^(?:\w{3} \d\d [\d:.]+ )?(debug|info|notice|warning|error|crit|alert|emerg) +\[(.+?) *\] (.*)$/;
const ROUTINE = ['debug', 'info', 'notice'];
/** The fields of what the executive logs in the plugin's name whenever a cluster starts. */
const START_UP = /\bevent=voters$|COTERIE_W_STATE_WAITS/;

/** Shows what concerns an author in the log of a node: all warnings and errors, and what the plugin logs or prints. */
export class LogTail {
  private readonly file: number;
  private readonly buffer = Buffer.alloc(65_536);
  private readonly decoder = new StringDecoder();
  private rest = '';

  constructor(
    private readonly place: NodePlace,
    private readonly isOwn: (plugin: string) => boolean,
  ) {
    this.file = openSync(place.log, 'a+', 0o600);
  }

  /** What the node has written since the last call. */
  read(): readonly string[] {
    for (let size; (size = readSync(this.file, this.buffer)) > 0;)
      this.rest += this.decoder.write(this.buffer.subarray(0, size));
    const lines = this.rest.split('\n');
    this.rest = lines.pop()!;
    return lines.flatMap((line) => this.shown(line)).map((line) => `  node ${this.place.nodeId}: ${line}`);
  }

  close(): void {
    closeSync(this.file);
  }

  private shown(line: string): readonly string[] {
    const [, level, subsystem = '', message = ''] = LINE.exec(line) ?? [];
    if (level === undefined) return [printable(line)];
    const routine = ROUTINE.includes(level);
    if ((routine && !this.isOwn(subsystem.toLowerCase())) || START_UP.test(message)) return [];
    // The log has a stack trace on one line.
    const lines = message.split('\\n').map(printable);
    return routine ? lines : lines.map((each) => paint[level === 'warning' ? 'warn' : 'bad'](each));
  }
}
