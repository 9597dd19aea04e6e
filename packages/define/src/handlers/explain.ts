import { inspect } from 'node:util';
import { attempt } from '@coterie/contract';
import { describe } from './invocation.js';

const MAX_ERROR_CHARS = 500;
const KEPT_END_CHARS = 150;
const MAX_STACK_CHARS = 2000;
/** Causes may form a cycle. */
const MAX_CAUSES = 5;

/** Returns the message of an error with the messages of its causes, because that of `fetch` says nothing alone. */
export function explain(error: unknown): string {
  const text = attempt(() => withCauses(error, MAX_CAUSES)) ?? describe(error).message;
  if (text.length <= MAX_ERROR_CHARS) return text;
  // The causes stand at the end.
  return `${text.slice(0, MAX_ERROR_CHARS - KEPT_END_CHARS - 1)}…${text.slice(-KEPT_END_CHARS)}`;
}

/** Returns the lines of an error's stack that name functions, each after a line break. */
export function framesOf(error: unknown): string {
  const stack = attempt(() => String((error as Error).stack)) ?? '';
  return /\n +at .*/s.exec(stack)?.[0].slice(0, MAX_STACK_CHARS) ?? '';
}

function withCauses(error: unknown, depth: number): string {
  const { name, message } = describe(error);
  if (name === undefined)
    return message.startsWith('[object ')
      ? inspect(error, { breakLength: Infinity, compact: true })
      : message;
  const { cause, errors } = error as AggregateError;
  const causes: unknown[] = [...(Array.isArray(errors) ? errors.slice(0, MAX_CAUSES) : []), cause];
  const details = causes
    .filter((each) => each !== undefined && depth > 0)
    .map((each) => withCauses(each, depth - 1))
    .filter((text) => !message.includes(text));
  return [message, [...new Set(details)].join('; ')].filter(Boolean).join(': ') || name;
}
