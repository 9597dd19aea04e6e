import { execFileSync } from 'node:child_process';
import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { chromium, type Browser } from 'playwright-core';
import { program, temporaryFolder, type Need } from './index.js';

/** The environment variable CHROMIUM names another one than that on the PATH. */
const name = process.env['CHROMIUM'] ?? 'chromium';

export const browser: Need = program(name);

/** Without these, Chromium asks hosts of its maker at each start. */
const quiet = [
  ...['--disable-background-networking', '--disable-component-update', '--disable-sync'],
  ...['--disable-gpu', '--disable-quic', '--no-first-run'],
];

/** @param prefix a command that runs the browser elsewhere, such as on another host or as another user */
export function openBrowser(prefix: readonly string[] = []): Promise<Browser> {
  const path = execFileSync('sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).trim();
  return chromium.launch({
    executablePath: prefix.length === 0 ? path : script([...prefix, path]),
    args: quiet,
    // Chromium does not start as root with its sandbox.
    chromiumSandbox: process.getuid?.() !== 0,
  });
}

/** Playwright takes only the path of a program, and makes a profile that no other user can open. */
function script(command: readonly string[]): string {
  const folder = temporaryFolder('coterie-browser-');
  chmodSync(folder, 0o777);
  const path = join(folder, 'browser');
  const words = command.map((word) => `'${word}'`).join(' ');
  const text = `#!/bin/sh\nHOME=${folder} TMPDIR=${folder} exec ${words} "$@" --user-data-dir=${folder}/profile\n`;
  writeFileSync(path, text, { mode: 0o755 });
  return path;
}
