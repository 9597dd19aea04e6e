import type { AgreedSettings, ReloadReport } from './config.js';
import { token } from './token.js';

/**
 * The port for replacing this daemon's corosync.conf. The caller must not run more than one `stage`, `install` or
 * `discard` at a time. A member has no configuration file, so inject this port with `{ optional: true }`.
 */
export interface ConfigurationEditor {
  /** The absolute path of the file. */
  readonly path: string;
  /** The settings of the active configuration that must be the same on all nodes. */
  readonly settings: AgreedSettings;
  /** The names of the sections that may contain secret settings. */
  readonly secretSections?: readonly string[];
  /** Returns the file's current text from the disk. */
  read(): string;
  /**
   * Returns an editor for the key file that the configuration names. Returns undefined if the ring has no key, or the
   * key is inline in corosync.conf.
   */
  keyFile?(): KeyFileEditor | undefined;
  /**
   * Reports what a reload would do if the file contained this text. If the ring has no shared key, changes to commands,
   * paths and users are reported as errors.
   */
  preview(text: string): Promise<ReloadReport>;
  /**
   * Writes the new text and a copy of the current file into the file's folder, so that `install` needs no additional
   * disk space.
   */
  stage(text: string): Promise<void>;
  /** Removes what `stage` has written. */
  discard(): Promise<void>;
  /** Replaces the file atomically and durably, and keeps the old file as `PATH.previous`. */
  install(text: string): Promise<void>;
  /** Reloads the file on this node. */
  reload(): Promise<ReloadReport>;
  /**
   * Calls `listener` after each reload, and whenever the file may have changed. Returns a function that removes the
   * listener.
   */
  onChange(listener: () => void): () => void;
}
export const ConfigurationEditor = token<ConfigurationEditor>('ConfigurationEditor');

/**
 * Replaces the key file, using the same steps as {@link ConfigurationEditor}. The node continues to use the old key
 * until the next reload.
 */
export interface KeyFileEditor {
  readonly path: string;
  read(): Uint8Array;
  stage(key: Uint8Array): Promise<void>;
  discard(): Promise<void>;
  install(key: Uint8Array): Promise<void>;
}

/**
 * A database key that exists while a plugin may still fetch a newer configuration from the other members. As long as
 * the key exists, an outdated `config_version` does not stop the node.
 */
export const CATCHING_UP = 'runtime.config.catching_up';
