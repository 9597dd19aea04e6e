import type { EngineClient, EngineDefinition } from '@coterie/sdk/define';
import type { Settings } from '../simulation/configuration.js';
import type { EngineSubject } from './engine-bench.js';
import type { PluginContext } from './package-under-test.js';

/** One version of an engine's code, and calls that its programs make. */
export interface Release {
  readonly definition: EngineDefinition;
  change(client: never, n: number): unknown;
}

/** Describes an engine that was created with `defineEngine`, for testing with `engineConformance`. */
export interface DefinitionSubject<
  D extends EngineDefinition,
  Earlier extends EngineDefinition = EngineDefinition,
> extends Pick<PluginContext, 'plugins'> {
  readonly definition: D;
  /** Makes calls that change the engine's state permanently. `n` starts at 1 and is different in each call. */
  change(client: EngineClient<D>, n: number): unknown;
  /**
   * The folder of the engine's package, if there is one. The suite then loads the package as a daemon would, so
   * `definition` must be imported from the built package.
   */
  readonly folder?: string | URL;
  /**
   * The release of the engine that is in production. The suite tests an upgrade from that
   * release and a rollback to it. By default, the current release is used for both sides.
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
