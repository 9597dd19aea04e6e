import { CoterieError, type Logger } from '@coterie/sdk';
import { cipherKeyLengths, type SealingSettings } from './algorithms.js';
import { type Addon, loadAddon, NativeSealer } from './native-sealer.js';
import { NodeSealer } from './node-sealer.js';
import type { Sealer } from './sealer.js';
import { selfTest } from './self-test.js';

/** The kind of sealer in use. If it is not the addon, `reason` says why. */
export interface SealerKind {
  readonly kind: 'native' | 'node';
  readonly reason?: string;
}

let addon: Addon | Error | undefined;

function addonOrReason(): Addon | Error {
  if (addon === undefined) {
    try {
      addon = tested(loadAddon());
    } catch (error) {
      addon = error as Error;
    }
  }
  return addon;
}

/** @throws Error if the addon computes wrong results with the OpenSSL of this Node.js */
function tested(loaded: Addon): Addon {
  const defect = selfTest((settings, key) => new NativeSealer(loaded, settings, key));
  if (defect === undefined) return loaded;
  throw new Error(`the native part fails its self-test with OpenSSL ${process.versions.openssl}: ${defect}`);
}

/** The addon if it is to be used, else the reason why not. */
function chooseSealing(): Addon | string {
  const wanted = process.env['COTERIE_KNET_SEALING'];
  if (wanted !== undefined && wanted !== 'native' && wanted !== 'node') {
    throw new CoterieError(
      'COTERIE_E_KNET_SEALING',
      `COTERIE_KNET_SEALING is "${wanted}": it may be "native" or "node"`,
    );
  }
  if (wanted === 'node') return 'COTERIE_KNET_SEALING asks for it';
  const found = addonOrReason();
  if (!(found instanceof Error)) return found;
  if (wanted === 'native') {
    throw new CoterieError(
      'COTERIE_E_KNET_SEALING',
      `COTERIE_KNET_SEALING is "native", but ${found.message}`,
      { cause: found },
    );
  }
  return found.message;
}

/** The kind of sealer that {@link openSealer} would use now. */
export function sealerKind(): SealerKind {
  const found = chooseSealing();
  return typeof found === 'string' ? { kind: 'node', reason: found } : { kind: 'native' };
}

/**
 * Creates a sealer: with the addon if it loads and passes its self-test, else with node:crypto. The environment
 * variable `COTERIE_KNET_SEALING` (`native` or `node`) overrides this. The caller may overwrite the key afterwards.
 */
export function openSealer(settings: SealingSettings, key: Uint8Array): Sealer {
  const wanted = cipherKeyLengths[settings.cipher];
  if (key.length < Math.max(wanted, 1)) {
    throw new RangeError(`a key of ${key.length} bytes is too short for ${settings.cipher}`);
  }
  const found = chooseSealing();
  return typeof found === 'string' ? new NodeSealer(settings, key) : new NativeSealer(found, settings, key);
}

/** Returns {@link openSealer} for a daemon: if it needs the addon and that does not load, the log says so once. */
export function sealerOpener(log: Logger): typeof openSealer {
  let hasWarned = false;
  return (settings, key) => {
    const { reason } = sealerKind();
    if (reason !== undefined && process.env['COTERIE_KNET_SEALING'] === undefined && !hasWarned) {
      hasWarned = true;
      // Only on Linux can the user fix this.
      log[process.platform === 'linux' ? 'warn' : 'info'](
        `COTERIE_W_NATIVE_PART: node:crypto encrypts packets, which is ten times slower: ${reason}`,
      );
    }
    return openSealer(settings, key);
  };
}
