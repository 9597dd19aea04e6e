import type { Manifest } from '@coterie/contract/manifest';
import type { LoadInput, SectionSchema } from './configuration.js';

/** The installed plugins. None of their code has run. */
export interface Installed {
  readonly found: readonly { readonly manifest: Manifest; readonly schema: SectionSchema | undefined }[];
  /** Whether an error, which the caller reports, may have kept a plugin out of `found`. */
  readonly isIncomplete?: boolean;
}

/** What the plugins declare about the configuration. */
export function declarationsOf({
  found,
}: Installed): Pick<LoadInput, 'pluginSchemas' | 'transports' | 'capabilities'> {
  return {
    pluginSchemas: new Map(
      found.flatMap(({ manifest, schema }) => (schema ? [[manifest.name, schema]] : [])),
    ),
    transports: found.flatMap(({ manifest }) => manifest.transports),
    capabilities: new Map(
      found.flatMap(({ manifest }) => Object.entries(manifest.transportCapabilities ?? {})),
    ),
  };
}
