import { definePlugin, provide } from '@coterie/sdk';
import { CfgEngine } from './cfg.js';
import { ClusterReload, Reload } from './cluster-reload.js';
import { ReloadEngine } from './reload.js';

export const plugin = definePlugin({
  engines: [CfgEngine, ReloadEngine],
  provides: [provide(Reload, { useClass: ClusterReload, scope: 'plugin' })],
});
