import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

/** The places of a module that came with the feature. */
const MARKERS = {
  history: ['engine-history/dist/index.js'],
  durable: ['store-leveldb/dist/index.js'],
  tables: ['sdk/dist/define/tables/table.js'],
  actions: [
    'sdk/dist/define/actions/action.js',
    'sdk/dist/define/definition/action.js',
    'define/dist/index.js',
  ],
} as const;

export type Feature = keyof typeof MARKERS;
export const FEATURES = Object.keys(MARKERS) as readonly Feature[];

/** A built checkout of any release. Its modules get today's types. */
export class Build {
  readonly features: readonly Feature[];

  constructor(readonly root: string) {
    // A module that moves must not end the pinning of its feature, so a later feature implies the earlier ones.
    const last = FEATURES.findLastIndex((feature) =>
      MARKERS[feature].some((path) => existsSync(this.path(path))),
    );
    this.features = FEATURES.slice(0, last + 1);
  }

  path(inPackages: string): string {
    return join(this.root, 'packages', inPackages);
  }

  /** The path of a module of `defineEngine`, which was a folder of the SDK up to 0.1.3. */
  ofDefine(module: string): string {
    return join(existsSync(this.path('define/package.json')) ? 'define/dist' : 'sdk/dist/define', module);
  }

  load<T>(inPackages: string): Promise<T> {
    return import(pathToFileURL(this.path(inPackages)).href) as Promise<T>;
  }
}
