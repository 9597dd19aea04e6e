/* This definition has a module of its own, because other threads find a definition by its module and its name. */
import { defineEngine, type EngineDefinition } from '@coterie/sdk/define';
import { spec } from './engine/spec.js';

/**
 * The engine that stores the data of the web adapters, both in memory and on disk. Pass it in the `engines` option of
 * `join`, and also set the `folder` option.
 */
export const web: EngineDefinition = defineEngine({ ...spec, durable: true });
