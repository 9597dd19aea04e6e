/*
 * Decides whether a text is worth an attempt by the reader of `shaped-reader.ts`. A text that it gives up on is read
 * twice, so the reader pauses while it loses more time than it gains. All amounts are characters of text.
 */
import { UNREAD, ShapedReader } from './shaped-reader.js';
import { forgetShapes, isGenerationForbidden } from './shapes.js';

/** A thread that reads little would not earn back the time for compiling the reader. */
export const FIRST_PAUSE = 1024 * 1024;
/** A pause is this many times as long as the text that has caused it. */
export const PAUSE_FACTOR = 64;
/** Limits how long past gains can pay for losses. */
const MAX_GAIN = 64 * 1024;
/** A slow value costs what the reader gains on this many characters. */
const SLOW_VALUE_CHARS = 24;
/** After pauses of this length, the shapes are learnt anew, because names that were data may have used up their room. */
const FORGET_AFTER = 32 * 1024 * 1024;

let pause = FIRST_PAUSE;
let paused = 0;
let gain = MAX_GAIN;

/** Begins again as a new thread does, or without its first pause. Few tests read enough to outlast that pause. */
export function restartReaders(isAtOnce: boolean): void {
  pause = isAtOnce ? 0 : FIRST_PAUSE;
  gain = MAX_GAIN;
}

/** Returns the value of a trusted text, or {@link UNREAD}. */
export function readIfFaster(text: string): unknown {
  const { length } = text;
  if (pause > 0 || isGenerationForbidden()) {
    pause -= length;
    return UNREAD;
  }
  const reader = new ShapedReader(text);
  const value = reader.read();
  gain = Math.min(
    MAX_GAIN,
    gain + (value === UNREAD ? -length : length - SLOW_VALUE_CHARS * reader.slowValues),
  );
  if (gain >= 0) return value;
  gain = 0;
  pause = PAUSE_FACTOR * length;
  if ((paused += pause) > FORGET_AFTER) {
    paused = 0;
    forgetShapes();
  }
  return value;
}
