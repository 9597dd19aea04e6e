/**
 * Options for a synchronous `stat` of what may be a socket or a pipe. Node.js keeps a result with plain numbers in a
 * buffer that `realpathSync` also reads. While a socket or a pipe is in it, `import` and `require` stop resolving
 * symbolic links, and so load the wrong module under pnpm. A result with bigints has a buffer of its own.
 */
export const SPECIAL_FILE = { bigint: true } as const;
