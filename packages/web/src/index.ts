import { defineEngine, type EngineDefinition } from '@coterie/sdk/define';
import { spec } from './engine/spec.js';

/** The engine that stores the data of the web adapters. Pass it in the `engines` option of `join`. */
export const web: EngineDefinition = defineEngine(spec);
