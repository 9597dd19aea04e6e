/*
 * The messages of every engine that `defineEngine` makes: docs/protocol.md. Only the files in `wire/` know their bytes, and the
 * characters that mark a line. Values travel as lines of text. A call is the line of `[name, ...arguments]`, and an event that of
 * `[name, payload]`.
 */

export * from './wire/answers.js';
export * from './wire/commands.js';
export * from './wire/events.js';
export * from './wire/identities.js';
export * from './wire/lines.js';
export * from './wire/members.js';
export * from './wire/repair.js';
export * from './wire/requests.js';
export * from './wire/steps.js';
