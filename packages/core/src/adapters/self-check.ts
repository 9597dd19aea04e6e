import { closeSync, constants, openSync } from 'node:fs';
import { access } from 'node:fs/promises';
import { devNull } from 'node:os';
import { value, type Database, type Logger } from '@coterie/contract';

const INTERVAL_MS = 1000;
const UNWRITABLE = 'runtime.state.unwritable';

/** Detects faults that an idle daemon would otherwise notice only when another node fails. */
export class SelfCheck implements Disposable {
  private readonly timer = setTimeout(() => void this.check(), INTERVAL_MS).unref();
  private stopped = false;
  private hasDescriptors = true;

  constructor(
    private readonly stateDir: string,
    private readonly database: Database,
    private readonly log: Logger,
  ) {}

  [Symbol.dispose](): void {
    this.stopped = true;
    clearTimeout(this.timer);
  }

  private async check(): Promise<void> {
    this.checkDescriptors();
    // This check is asynchronous and writes nothing, because the disk may hang.
    const failure = await access(this.stateDir, constants.W_OK).then(
      () => undefined,
      (error: NodeJS.ErrnoException) => `cannot write to its state folder ${this.stateDir}: ${error.code}`,
    );
    if (this.stopped) return;
    this.showStateFolder(failure);
    this.timer.refresh();
  }

  private showStateFolder(failure: string | undefined): void {
    if (failure === this.database.get(UNWRITABLE)?.value) return;
    if (failure === undefined) {
      this.database.delete(UNWRITABLE);
      return this.log.info('this daemon can write to its state folder again');
    }
    this.database.set(UNWRITABLE, value.string(failure));
    this.log.error(`this daemon ${failure}`, { code: 'COTERIE_E_STATE_WRITE' });
  }

  private checkDescriptors(): void {
    const lack = lackOfDescriptors();
    if (this.hasDescriptors === (lack === undefined)) return;
    this.hasDescriptors = lack === undefined;
    if (lack === undefined) return this.log.info('this daemon has free file descriptors again');
    const message = `this daemon has no free file descriptors (${lack}), so programs cannot connect`;
    this.log.error(message, { code: 'COTERIE_E_IPC_DESCRIPTORS' });
  }
}

function lackOfDescriptors(): string | undefined {
  try {
    closeSync(openSync(devNull, 'r'));
    return undefined;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code === 'EMFILE' || code === 'ENFILE' ? code : undefined;
  }
}
