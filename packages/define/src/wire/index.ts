/*
 * The messages of every engine that `defineEngine` makes: docs/internals/protocol.md. Only the files in `wire/` know their bytes,
 * and the characters that mark a line. Values travel as lines of text. A call is the line of `[name, ...arguments]`,
 * and an event that of `[name, payload]`.
 */

export * from './answers.js';
export * from './call-context.js';
export * from './commands.js';
export * from './events.js';
export * from './identities.js';
export * from './lines.js';
export * from './members.js';
export * from './repair.js';
export * from './requests.js';
export * from './steps.js';
