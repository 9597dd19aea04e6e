import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { TORN, hashPacket, ringDetails, traceLine, type RingHappening } from '@coterie/observe';
import { CoterieError, type Clock, type Logger, type NodeId, type View } from '@coterie/contract';
import type { Configuration as RingConfiguration } from '@coterie/totem';
import { LineFile, isOfDisk } from './line-file.js';

/** The largest number of characters that are collected before they are written. */
const BUFFER = 64 * 1024;

/**
 * Writes the events of the ring to a file for `coterie check`, a line for each. It appends to the file, which may have
 * several runs of a node. It writes when it has collected many lines, after each regular configuration, and on
 * {@link flush}: if the process is killed, the last lines are lost. If the disk fails, the trace ends and the daemon
 * continues, because a trace with a gap would show faults that the ring does not have.
 */
export class TraceFile {
  private file: LineFile | undefined;
  private lines = '';

  /** @throws CoterieError COTERIE_E_TRACE_FILE: the file cannot be opened */
  constructor(
    private readonly path: string,
    private readonly node: NodeId,
    private readonly clock: Clock,
    private readonly log: Logger,
  ) {
    try {
      if (endsTorn(path)) this.lines = `${TORN}\n`;
      this.file = new LineFile(path, {
        failed: ({ message }) => this.break(message),
        gap: () => '',
      });
    } catch (cause) {
      const why = (cause as Error).message;
      if (!isOfDisk(cause)) {
        throw new CoterieError('COTERIE_E_TRACE_FILE', `cannot write the trace ${path}: ${why}`, { cause });
      }
      log.error(`cannot write the trace ${path}: ${why}`);
    }
    this.record({ kind: 'start', wall: clock.wall() });
    this.flush();
  }

  state(state: string, cause: string): void {
    this.record({ kind: 'state', state, cause });
  }

  configuration({ kind, ring, members }: RingConfiguration): void {
    this.record({ kind, ring, members });
    if (kind === 'regular') this.flush();
  }

  synchronised(): void {
    this.record({ kind: 'synchronised' });
  }

  originated(ring: View['ring'], seq: number, view: DataView, offset: number, length: number): void {
    this.record({ kind: 'originate', ring, seq, content: hashPacket(view, offset, length) });
  }

  delivered(
    ring: View['ring'],
    seq: number,
    from: NodeId,
    view: DataView,
    offset: number,
    length: number,
  ): void {
    this.record({ kind: 'deliver', ring, seq, from, content: hashPacket(view, offset, length) });
  }

  stable(ring: View['ring'], seq: number): void {
    this.record({ kind: 'stable', ring, seq });
  }

  /** Writes the collected lines in the background. */
  flush(): void {
    if (this.file === undefined || this.lines === '') return;
    const lines = this.lines.slice(0, -1);
    this.lines = '';
    if (!this.file.write(lines)) this.break('the disk is too slow');
  }

  /** Writes at once as many lines as possible, because the process ends. */
  flushNow(): void {
    if (this.lines !== '') this.file?.flush(this.lines.slice(0, -1));
    this.lines = '';
  }

  /** The node has ended. Resolves when all lines were written, or cannot be. */
  async close(how: string): Promise<void> {
    this.record({ kind: 'fail', how });
    this.flush();
    await this.end();
  }

  private record(happening: RingHappening): void {
    if (this.file === undefined) return;
    const origin = { at: this.clock.now(), node: this.node, life: process.pid };
    this.lines += `${traceLine(origin, happening.kind, ringDetails(happening))}\n`;
    if (this.lines.length > BUFFER) this.flush();
  }

  private break(why: string): void {
    if (this.file === undefined) return;
    this.log.error(`the trace ${this.path} ends here: ${why}`);
    void this.end();
  }

  private async end(): Promise<void> {
    const { file } = this;
    this.file = undefined;
    await file?.close();
  }
}

/**
 * Returns whether the last line is incomplete, because an earlier run died while it wrote. Makes the file if it does
 * not exist.
 */
function endsTorn(path: string): boolean {
  const file = openSync(path, 'a+', 0o600);
  try {
    const { size } = fstatSync(file);
    const last = Buffer.alloc(1);
    return size > 0 && readSync(file, last, 0, 1, size - 1) === 1 && last.toString() !== '\n';
  } finally {
    closeSync(file);
  }
}
