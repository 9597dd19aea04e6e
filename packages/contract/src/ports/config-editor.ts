import type { AgreedSettings, ReloadReport } from './config.js';
import { token } from './token.js';

/**
 * Replaces this daemon's corosync.conf. The caller runs one `stage`, `install` or `discard` at a time. A member has no
 * file, so inject it with `{ optional: true }`.
 */
export interface ConfigurationEditor {
  /** The absolute path of the file. */
  readonly path: string;
  /** The agreed settings of the configuration in force. */
  readonly settings: AgreedSettings;
  /** The sections that may have secret settings. */
  readonly secretSections?: readonly string[];
  /** Returns the file's current text from the disk. */
  read(): string;
  /**
   * Returns an editor for the key file that the configuration names. Returns undefined if the ring has no key, or the
   * key is inline in corosync.conf.
   */
  keyFile?(): KeyFileEditor | undefined;
  /**
   * Reports what a reload would do if the file had this text. Without a key, changes of commands, paths and users are
   * errors.
   */
  preview(text: string): Promise<ReloadReport>;
  /** Writes the text and a copy of the file beside the file, so that `install` needs no more disk space. */
  stage(text: string): Promise<void>;
  /** Removes what `stage` has written. */
  discard(): Promise<void>;
  /** Replaces the file atomically and durably, and keeps the old one as `PATH.previous`. */
  install(text: string): Promise<void>;
  /** Applies the file on this node. */
  reload(): Promise<ReloadReport>;
  /** Calls `listener` after each reload, and when the file may have changed. Returns the function that removes it. */
  onChange(listener: () => void): () => void;
}
export const ConfigurationEditor = token<ConfigurationEditor>('ConfigurationEditor');

/** Replaces the key file in the steps of {@link ConfigurationEditor}. The key in use changes only with a reload. */
export interface KeyFileEditor {
  readonly path: string;
  read(): Uint8Array;
  stage(key: Uint8Array): Promise<void>;
  discard(): Promise<void>;
  install(key: Uint8Array): Promise<void>;
}

/**
 * A database key that exists while a plugin may still fetch a newer configuration from the other members. Until it is
 * deleted, an outdated `config_version` does not stop the node.
 */
export const CATCHING_UP = 'runtime.config.catching_up';
