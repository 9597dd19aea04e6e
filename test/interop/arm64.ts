import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { type Need, program, ROOT } from '@coterie/test-support';

const QEMU = 'qemu-aarch64-static';

/** What {@link Arm64} needs. */
export const arm64Needs: readonly Need[] = [QEMU, 'apt-get', 'dpkg-deb'].map(program);

/** Programs for arm64 that this machine emulates, one process at a time: they cannot start others. */
export class Arm64 {
  private readonly system = execFileSync(join(ROOT, 'test/support/arm64-system'), {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  }).trimEnd();

  /**
   * Returns the command that runs a program.
   *
   * @param path the path in a Debian for arm64
   */
  command(path: string, environment: Readonly<Record<string, string>> = {}): string[] {
    const variables = Object.entries(environment).flatMap(([name, value]) => ['-E', `${name}=${value}`]);
    return [QEMU, ...variables, '-L', this.system, this.system + path];
  }
}
