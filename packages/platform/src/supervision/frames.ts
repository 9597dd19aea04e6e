import { join, sep } from 'node:path';
import { pathToFileURL } from 'node:url';

/** The folder with the packages of Coterie, in a clone or in node_modules. */
const PACKAGES = join(import.meta.dirname, '../../..') + sep;
const OWN = /^([\w-]+)[\\/](dist|src)[\\/]/;
const SDK = ['sdk', 'contract', 'define'];

/** The lines of a stack trace that name a call, the innermost first. */
export function framesOf(error: unknown): string[] {
  const stack = error instanceof Error ? String(error.stack) : '';
  return stack.split('\n').filter((line) => /^\s+at .*:\d+:\d+\)?$/.test(line));
}

export function currentFrames(): string[] {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = Infinity;
  const error = new Error();
  Error.stackTraceLimit = stackTraceLimit;
  return framesOf(error);
}

/** The path of the frame's file below a folder. Returns undefined if it is elsewhere. */
export function below(folder: string, frame: string): string | undefined {
  // A frame has a URL, or a path if it went through a source map.
  return frame.split(pathToFileURL(folder).href)[1] ?? frame.split(folder)[1];
}

/** Whose code a frame runs. `sdk` works on behalf of its caller, and `foreign` is an engine or a library. */
export function originOf(frame: string): 'node' | 'sdk' | 'executive' | 'foreign' {
  if (/[( ]node:/.test(frame)) return 'node';
  const own = OWN.exec(below(PACKAGES, frame) ?? '')?.[1];
  if (own === undefined) return 'foreign';
  return SDK.includes(own) ? 'sdk' : 'executive';
}

/**
 * The executive's timers and sockets inherit the async context of the engine that happened to start them. So the
 * context alone does not prove that an engine is to blame.
 */
export function isExecutiveAlone(frames: readonly string[]): boolean {
  const origins = frames.map(originOf);
  return origins.includes('executive') && !origins.includes('foreign');
}
