import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { relative } from 'node:path';
import { mock } from 'node:test';
import { setImmediate } from 'node:timers/promises';

/** Replaces a function of node:fs/promises, also for the modules that have imported it by name. */
export function mockFs<Name extends 'open' | 'rename' | 'rmdir' | 'stat' | 'chown' | 'lchown'>(
  name: Name,
  replacement: (...args: Parameters<(typeof fs)[Name]>) => Promise<unknown>,
): void {
  mock.method(fs, name, replacement as never);
  syncBuiltinESMExports();
}

export function restoreMocks(): void {
  mock.restoreAll();
  syncBuiltinESMExports();
}

/**
 * Returns the writes, fsyncs, renames and removals of folders that had finished when `act` resolved, in their order. The
 * kernel keeps the unsynced data of a killed process, so only this order shows what survives a power loss.
 * @param root the folder to which the paths in the result are relative
 */
export async function diskStepsOf(root: string, act: () => Promise<unknown>): Promise<string[]> {
  const { open, rename, rmdir } = fs;
  const steps: string[] = [];
  let running = 0;
  async function step(verb: string, paths: readonly unknown[], run: () => Promise<void>): Promise<void> {
    const text = [verb, ...paths.map((path) => relative(root, String(path)) || '.')].join(' ');
    if (running++ > 0) steps.push(`${text} has not waited for the previous step`);
    await setImmediate();
    await run().finally(() => running--);
    steps.push(text);
  }
  mockFs('rename', (from, to) => step('rename', [from, to], () => rename(from, to)));
  mockFs('rmdir', (path) => step('rmdir', [path], () => rmdir(path)));
  mockFs('open', async (path, ...rest) => {
    const file = await open(path, ...rest);
    const { sync, appendFile } = file;
    file.sync = () => step('fsync', [path], () => sync.call(file));
    file.appendFile = (data) => step('write', [path], () => appendFile.call(file, data));
    return file;
  });
  await act().finally(restoreMocks);
  return [...steps];
}
