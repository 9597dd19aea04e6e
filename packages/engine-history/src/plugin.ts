import { definePlugin } from '@coterie/sdk';
import { HistoryEngine } from './engine.js';
import { recording } from './record/recording.js';

export const plugin = definePlugin({ ...recording, engines: [HistoryEngine] });
