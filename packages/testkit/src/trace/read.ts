import { closeSync, openSync, readSync } from 'node:fs';
import { parseRingLine, type RingEvent } from '@coterie/observe';
import { CoterieError } from '@coterie/sdk';
import type { TraceEvent } from './event.js';

const CHUNK = 64 * 1024;

/** The lines of a file; not the last one if it was cut off. */
function* linesOf(path: string): Generator<string> {
  let file: number;
  try {
    file = openSync(path, 'r');
  } catch (cause) {
    throw new CoterieError('COTERIE_E_TRACE_FILE', `cannot read ${path}: ${(cause as Error).message}`, {
      cause,
    });
  }
  try {
    const chunk = Buffer.alloc(CHUNK);
    const decoder = new TextDecoder();
    let rest = '';
    for (let length = readSync(file, chunk); length > 0; length = readSync(file, chunk)) {
      const lines = (rest + decoder.decode(chunk.subarray(0, length), { stream: true })).split('\n');
      rest = lines.pop()!;
      yield* lines;
    }
  } finally {
    closeSync(file);
  }
}

/**
 * Reads the ring events from a file that `coteried --trace` has written, one incarnation of the node after another. The
 * time of an event is the wall-clock time at which its incarnation started, plus the monotonic time that has passed
 * since.
 *
 * If an incarnation has no final event, the node was killed or is still running. A `cut` event is then added to end it.
 * Set `open` to omit that event for the last incarnation.
 * @throws CoterieError COTERIE_E_TRACE_FILE, COTERIE_E_TRACE_FORMAT
 */
export function* readTrace(path: string, open = false): Generator<TraceEvent> {
  let offset: number | undefined;
  let last: RingEvent | undefined;
  let number = 0;
  for (const line of linesOf(path)) {
    number++;
    const event = parseRingLine(line);
    if (event === 'other') continue;
    if (event === undefined) throw wrong(path, number, 'is not a trace line');
    if (event.kind === 'start') {
      if (last !== undefined && last.kind !== 'fail') yield cut(last, offset!);
      offset = event.wall === undefined ? 0 : event.wall - event.at;
    }
    if (offset === undefined) throw wrong(path, number, 'comes before any start of a node');
    yield { ...event, at: event.at + offset };
    last = event;
  }
  if (last !== undefined && last.kind !== 'fail' && !open) yield cut(last, offset!);
}

function cut({ at, node, life }: RingEvent, offset: number): TraceEvent {
  return { at: at + offset, node, life, kind: 'cut' };
}

function wrong(path: string, line: number, what: string): CoterieError {
  return new CoterieError('COTERIE_E_TRACE_FORMAT', `${path}:${line} ${what}`);
}
