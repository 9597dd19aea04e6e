import { inspect } from 'node:util';
import { printable } from '@coterie/cli-kit';
import { readKeys } from '@coterie/engine-confdb/internal';
import { CoterieError, CsError } from '@coterie/sdk';
import { ServiceError } from '@coterie/sdk/client';
import type { EngineDescription, EngineInspector } from '@coterie/sdk/define';

const SERVICE_KEY = /^runtime\.services\.([^.]+)\.service_id$/;

const REFUSALS: Readonly<Record<number, string>> = {
  [CsError.ACCESS]: 'this user may only read, which allows queries but not a look at the rows',
  [CsError.NOT_SUPPORTED]: 'its data is a "state", and not in tables',
  [CsError.INVALID_PARAM]: 'it runs with an earlier release of Coterie',
  [CsError.TRY_AGAIN]: 'this node is still loading its data',
};

/** @throws CoterieError COTERIE_E_USAGE if the daemon has no such engine from `defineEngine` */
export async function definedEngine(name: string, runDir: string): Promise<EngineDescription> {
  const { describeEngine } = await import('@coterie/sdk/define');
  return describeEngine({ name, service: await serviceNamed(name, runDir) }, { runDir }).catch(
    (error: unknown) => {
      if (error instanceof CoterieError && error.code !== 'COTERIE_E_CLIENT_REQUEST') throw error;
      throw usage(`${name} was not made by defineEngine: use its own client`);
    },
  );
}

/** @throws CoterieError COTERIE_E_USAGE with the reason for a refusal */
export async function inspecting<T>(
  name: string,
  runDir: string,
  look: (inspector: EngineInspector) => Promise<T>,
): Promise<T> {
  const { EngineInspector } = await import('@coterie/sdk/define');
  await using inspector = await EngineInspector.connect(await definedEngine(name, runDir), { runDir });
  return await look(inspector).catch((error: unknown) => {
    const reason =
      error instanceof ServiceError
        ? REFUSALS[error.csError]
        : error instanceof RangeError
          ? error.message
          : undefined;
    throw reason === undefined ? error : usage(`${name}: ${reason}`);
  });
}

/** A whole value, which cannot control a terminal. */
export function textOf(value: unknown, oneLine = false): string {
  const layout = oneLine ? { breakLength: Infinity, compact: true } : {};
  const text = inspect(value, { depth: null, maxArrayLength: null, maxStringLength: null, ...layout });
  return text.split('\n').map(printable).join('\n');
}

export function usage(message: string): CoterieError {
  return new CoterieError('COTERIE_E_USAGE', printable(message));
}

async function serviceNamed(name: string, runDir: string): Promise<number> {
  const names: string[] = [];
  for (const [key, { value }] of await readKeys(runDir, ['runtime.services.'])) {
    const [, found] = SERVICE_KEY.exec(key) ?? [];
    if (found === name) return Number(value);
    if (found !== undefined) names.push(found);
  }
  throw usage(`the daemon has no engine "${name}": it has ${names.join(', ')}`);
}
