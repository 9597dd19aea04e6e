import { ClusterMap, definePlugin, provide } from '@coterie/sdk';
import { ClusterMapService } from './cluster-map-service.js';
import { ClusterMapEngine } from './cluster-map.js';
import { CmapEngine } from './cmap.js';
import { ObjectsEngine } from './objects.js';
import { Replicated, ReplicatedMap } from './replicated-map.js';

export const plugin = definePlugin({
  engines: [CmapEngine, ObjectsEngine, ClusterMapEngine],
  provides: [
    provide(Replicated, { useClass: ReplicatedMap, scope: 'plugin' }),
    provide(ClusterMap, { useClass: ClusterMapService }),
  ],
});
