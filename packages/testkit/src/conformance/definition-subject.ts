import type { EngineClient, EngineDefinition } from '@coterie/sdk/define';
import type { Settings } from '../simulation/configuration.js';
import type { EngineSubject } from './engine-bench.js';
import type { PluginContext } from './package-under-test.js';

/** One version of an engine's code, and calls that its programs make. */
export interface Release {
  readonly definition: EngineDefinition;
  change(client: never, n: number): unknown;
}

/** An engine that `defineEngine` has made. */
export interface DefinitionSubject<
  D extends EngineDefinition,
  Earlier extends EngineDefinition = EngineDefinition,
> extends Pick<PluginContext, 'plugins'> {
  readonly definition: D;
  /** Makes calls that change the state permanently. `n` differs with each call, from 1. */
  change(client: EngineClient<D>, n: number): unknown;
  /**
   * The folder of the engine's package, if it has one. The suite then loads it as a daemon would, so import the
   * definition from the built package.
   */
  readonly folder?: string | URL;
  /**
   * The release in production, for an engine with tables. The suite upgrades from it, and rolls back to it. Default:
   * this release.
   */
  readonly earlier?: {
    readonly definition: Earlier;
    change(client: EngineClient<Earlier>, n: number): unknown;
  };
  readonly settings?: Settings;
}

/** Virtual milliseconds. A call that a node refuses must not take effect in a later part of a test. */
const TIMEOUT = 200;
/** The suite calls on nodes without quorum, and on nodes that it kills. */
const EXPECTED = /^COTERIE_E_(CLIENT_|CALL_TIMEOUT|CALL_UNANSWERED)/;

/** @param failed hears what a change has thrown, unless a fault of the suite explains it */
export function subjectOf<D extends EngineDefinition>(
  subject: DefinitionSubject<D>,
  failed: (error: unknown) => void,
): EngineSubject<{ readonly state: unknown }> {
  const { definition, folder, settings, plugins } = subject;
  return {
    ...(folder === undefined ? { plugin: definition } : { folder }),
    ...(settings && { settings }),
    ...(plugins && { plugins }),
    engine: definition.engine,
    state: ({ state }) => state,
    change(program, n) {
      Promise.resolve(subject.change(program.use(definition, { timeout: TIMEOUT }), n)).catch(
        (error: unknown) => {
          if (!EXPECTED.test(`${(error as { code?: string } | undefined)?.code}`)) failed(error);
        },
      );
    },
  };
}
