import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { renameSync, rmSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { text as textOf } from 'node:stream/consumers';
import { CoterieError, type ErrorCode } from '@coterie/sdk';
import { mayHaveWrites } from '@coterie/sdk/host';
import { contentOf, setStateAside, sync } from './node-files.js';
import { refusal } from './refusal.js';

/** What `coterie restore --json` prints. */
interface Printed {
  readonly records?: Readonly<Record<string, number>>;
  readonly error?: { readonly code: ErrorCode; readonly message: string };
}

/** Backups on their way into the state folder of one node. The others take over its state, because theirs is empty. */
export class Restoration implements Disposable {
  private readonly unpacked: string;
  /** By the name of the engine, the number of its records. */
  records: Readonly<Record<string, number>> = {};

  constructor(
    private readonly folder: string,
    private readonly node: number,
  ) {
    this.unpacked = join(folder, 'restore.new');
  }

  /**
   * Checks and unpacks the files while the daemon runs. The format belongs to the plugin with the stores, so its
   * command does that.
   * @param cli the folder of the package of the command `coterie`
   */
  async unpack(files: readonly string[], cli: string): Promise<void> {
    this[Symbol.dispose]();
    const command = [join(cli, 'bin', 'coterie.js'), 'restore', '--json', '--', ...files, this.unpacked];
    const child = spawn(process.execPath, command, { stdio: ['inherit', 'pipe', 'inherit'] });
    const [output] = await Promise.all([textOf(child.stdout), once(child, 'close')]);
    const { records, error } = JSON.parse(output || '{}') as Printed;
    if (error !== undefined) throw new CoterieError(error.code, error.message);
    if (records === undefined) throw refusal('"coterie restore" has failed, and nothing was changed');
    this.records = records;
  }

  /** @param running the engines of this node */
  mustFit(running: readonly string[]): void {
    for (const engine of Object.keys(this.records)) {
      if (!running.includes(engine))
        throw refusal(
          `the backup has the state of ${engine}, which does not run here: install that engine on all nodes first`,
        );
      const hardState = contentOf(join(this.folder, `${engine}_${this.node}.standing`));
      if (hardState !== undefined && mayHaveWrites(hardState))
        throw refusal(
          `the cluster is not empty: ${engine} has been written to, so nothing was changed. To give that up, stop all nodes and move ${this.folder} aside on each. Then start them, and repeat the command`,
        );
    }
  }

  /** While the daemon is stopped. It loads no store as long as the folder `restore-*.partial` exists. */
  commit(say: (line: string) => void): void {
    const { folder, node } = this;
    const engines = Object.keys(this.records);
    const partial = join(folder, 'restore-cluster.partial');
    renameSync(this.unpacked, partial);
    sync(folder);
    const isAffected = (name: string): boolean => engines.some((each) => name.startsWith(`${each}_${node}.`));
    setStateAside(folder, say, isAffected);
    for (const engine of engines)
      renameSync(join(partial, `${engine}.store`), join(folder, `${engine}.store`));
    sync(folder);
    rmdirSync(partial);
    sync(folder);
  }

  [Symbol.dispose](): void {
    rmSync(this.unpacked, { recursive: true, force: true });
  }
}
