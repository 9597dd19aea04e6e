import { userInfo } from 'node:os';

/**
 * A user of a container often has no entry in /etc/passwd. Without one, oclif needs a home and a shell from the
 * environment. They become what a container's engine and a login would choose.
 */
export function completeUser(env: NodeJS.ProcessEnv): void {
  try {
    userInfo();
  } catch {
    env['HOME'] ??= '/';
    env['SHELL'] ??= '/bin/sh';
  }
}
