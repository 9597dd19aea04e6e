import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runningCluster } from '@coterie/cli-kit/internal';

const root = join(import.meta.dirname, '..', '..', '..');

/** The project of a daemon in a temporary folder, with the plugins of this repository's root. */
export class Project {
  readonly folder = mkdtempSync(join(tmpdir(), 'coterie-project-'));

  constructor() {
    const { dependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
      dependencies: unknown;
    };
    writeFileSync(join(this.folder, 'package.json'), JSON.stringify({ private: true, dependencies }));
    symlinkSync(join(root, 'node_modules'), join(this.folder, 'node_modules'));
  }

  /** The process ids of the daemons in this project's cluster, by node. */
  daemons(): number[] {
    const nodes = runningCluster(this.folder)?.nodes ?? [];
    return nodes.map(({ runDir }) => {
      const pid = Number(readFileSync(join(runDir, 'coteried.pid'), 'utf8'));
      // A signal to process 0 would kill the tests.
      if (pid > 0) return pid;
      throw new Error(`${runDir} has no process id yet`);
    });
  }

  /** The folder with the run folders of this project's cluster. */
  runs(): string | undefined {
    return runningCluster(this.folder)?.runs;
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }
}
