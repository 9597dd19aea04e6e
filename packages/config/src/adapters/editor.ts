import { readFileSync, watch, type FSWatcher } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import type {
  AgreedSettings,
  ConfigurationEditor,
  KeyFileEditor,
  Logger,
  ReloadReport,
} from '@coterie/contract';
import { mayHoldSecrets } from '@coterie/contract/host';
import { agreedSettings } from '../agreed-settings.js';
import type { Configuration } from '../configuration.js';
import { keyFileOf } from '../key.js';
import { privilegedChanges } from '../privileged-settings.js';
import { FileReplacement } from './file-replacement.js';
import { textOf } from './read.js';

/** The daemon whose file is edited. */
export interface EditedDaemon {
  inForce(): Configuration;
  check(text: string): Promise<ReloadReport>;
  reload(): Promise<ReloadReport>;
}

class KeyReplacement extends FileReplacement implements KeyFileEditor {
  read(): Uint8Array {
    return readFileSync(this.path);
  }

  protected isPrivate(): boolean {
    return true;
  }
}

/** The port `ConfigurationEditor` for a file on this machine. */
export class FileEditor extends FileReplacement implements ConfigurationEditor {
  private readonly listeners = new Set<() => void>();

  constructor(
    path: string,
    private readonly daemon: EditedDaemon,
    private readonly log: Logger,
  ) {
    super(resolve(path), `.new-${daemon.inForce().local.nodeId}`);
  }

  get settings(): AgreedSettings {
    return agreedSettings(this.daemon.inForce());
  }

  get secretSections(): readonly string[] {
    return this.daemon.inForce().secrets.sections;
  }

  read(): string {
    return textOf(readFileSync(this.path)).text;
  }

  keyFile(): KeyFileEditor | undefined {
    const { key, transport, capabilities } = this.daemon.inForce();
    if (key === undefined) return undefined;
    const source = { file: this.path, text: this.read() };
    const path = keyFileOf({ ...source, capabilities: new Map([[transport, capabilities]]) });
    return path === undefined ? undefined : new KeyReplacement(path, this.suffix);
  }

  async preview(text: string): Promise<ReloadReport> {
    // Without a key, anybody on the network could have sent the text.
    const keys = this.daemon.inForce().key === undefined ? privilegedChanges(this.read(), text) : [];
    if (keys.length === 0) return this.daemon.check(text);
    const error = `a ring without a key cannot change ${keys.slice(0, 5).join(', ')}: edit the file on every node, and run "coterie reload"`;
    return { changed: [], warnings: [], errors: [error] };
  }

  reload(): Promise<ReloadReport> {
    return this.daemon.reload();
  }

  /** The daemon calls this after each reload, whoever has asked for it. */
  reloaded(): void {
    for (const listener of this.listeners) listener();
  }

  onChange(listener: () => void): () => void {
    this.listeners.add(listener);
    let watcher: FSWatcher | undefined;
    const unwatched = (error: unknown): void => this.log.debug(`cannot watch ${this.path}: ${String(error)}`);
    try {
      // Editors replace the file, so a watch on the file itself would see only the first change.
      watcher = watch(dirname(this.path), { persistent: false }, (_, name) => {
        if (name === basename(this.path)) listener();
      }).on('error', unwatched);
    } catch (error) {
      unwatched(error);
    }
    return () => {
      this.listeners.delete(listener);
      watcher?.close();
    };
  }

  protected isPrivate(content: Buffer): boolean {
    return mayHoldSecrets(textOf(content).text, this.daemon.inForce().secrets.harmless);
  }
}
