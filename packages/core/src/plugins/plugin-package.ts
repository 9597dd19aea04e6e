import type { SectionSchema } from '@coterie/config';
import type { ErrorCode, Plugin } from '@coterie/contract';
import type { Manifest } from '@coterie/contract/manifest';

/** An installed package with a manifest. None of its code has run. */
export interface PluginPackage {
  readonly manifest: Manifest;
  readonly packageName: string;
  readonly version: string;
  /** An absolute path without symlinks. */
  readonly directory: string;
  /** Absolute path of the module to import. */
  readonly entry: string;
  /** The schema of its section of corosync.conf, if it has one. */
  readonly schema: SectionSchema | undefined;
  /** The plugins among its npm dependencies that the daemon does not run. */
  readonly unusedDependencies?: readonly string[] | undefined;
}

/** A problem of a plugin. */
export interface PluginProblem {
  readonly code: ErrorCode;
  readonly severity: 'error' | 'warning';
  /** The name of the npm package, or undefined if the daemon's own project is at fault. */
  readonly packageName: string | undefined;
  readonly message: string;
}

/** A plugin whose entry was imported and agrees with its manifest. */
export interface LoadedPlugin extends Pick<
  PluginPackage,
  'manifest' | 'packageName' | 'version' | 'unusedDependencies'
> {
  readonly plugin: Plugin;
}

/** Reads installed packages. Tests have one that needs no disk. */
export interface PackageFiles {
  /** Returns the text of a file, or undefined if it does not exist. */
  readFile(path: string): string | undefined;
  /** Returns the path without symlinks, or undefined if it does not exist. */
  realpath(path: string): string | undefined;
}
