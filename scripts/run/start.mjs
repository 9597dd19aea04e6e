/** `npm start` installs, builds, and starts a cluster. Arguments are passed to `coterie dev`. */
import { readFileSync } from 'node:fs';
import { readyToStart } from '../build/ready.mjs';

if (!(await readyToStart())) process.exit(1);

// npm starts this script through a shell that does not pass signals on. So this process ends when npm or the shell has
// ended.
const parents = `${process.ppid} ${parentOf(process.ppid)}`;
const watch = setInterval(() => {
  if (`${process.ppid} ${parentOf(process.ppid)}` === parents) return;
  clearInterval(watch);
  process.kill(process.pid, 'SIGTERM');
}, 500);
if (process.env.npm_lifecycle_event === undefined) clearInterval(watch);
watch.unref();

process.argv.splice(2, 0, 'dev');
// The type checker would follow a literal path into the bundle.
await import(import.meta.resolve('../../packages/cli/bin/coterie.js'));

/** The parent of a process; undefined if the process has ended or there is no /proc. */
function parentOf(pid) {
  try {
    // The fields behind the name of the command in brackets are the state and the parent.
    return readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)?.split(' ')[1];
  } catch {
    return undefined;
  }
}
