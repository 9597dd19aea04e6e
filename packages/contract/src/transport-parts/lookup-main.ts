/** The program of the process that `lookup-process.ts` starts. */
import { lookup } from 'node:dns/promises';
import { access } from 'node:fs/promises';
import type { Query, Reply } from './lookup-process.js';

function reply(message: Reply): void {
  process.send?.(message, () => undefined);
}

// An ordinary exit would wait for the threads that are in getaddrinfo(3).
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
process.title = 'coterie-resolver';
// This starts the thread pool, which fails if the number of threads is limited.
await access('/');
process.on('message', ({ id, name, family }: Query) => {
  lookup(name, { family, all: true }).then(
    (found) => reply({ id, addresses: found.map(({ address }) => address) }),
    ({ code = 'EAI_FAIL' }: NodeJS.ErrnoException) => reply({ id, code }),
  );
});
reply('ready');
