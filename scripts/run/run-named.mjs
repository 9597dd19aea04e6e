/** What `npm run bench` and `npm run soak` share. */
import { ready } from '../build/ready.mjs';
import { mainRuntime } from './main-runtime.mjs';
import { runProgram } from './run-program.mjs';

/**
 * Builds, and runs the command that the first argument names. It gets the other arguments, and its `node` is the main
 * runtime.
 *
 * @param {Readonly<Record<string, readonly string[]>>} commands by name; the first is the default
 * @returns {Promise<number>} the exit code
 */
export async function runNamed(commands) {
  const names = Object.keys(commands);
  const given = process.argv.slice(2);
  const [name, ...args] = given.length === 0 || given[0].startsWith('-') ? [names[0], ...given] : given;
  if (!names.includes(name)) {
    console.error(`There is no "${name}". Choose one of: ${names.join(', ')}.`);
    return 2;
  }
  const { env } = mainRuntime();
  return (await ready('bench')) ? runProgram([...commands[name], ...args], { env }) : 1;
}
