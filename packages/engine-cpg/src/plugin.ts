import { definePlugin, ProcessGroups, provide } from '@coterie/sdk';
import { CpgEngine } from './engine.js';
import { GroupsService } from './groups-service.js';

export const plugin = definePlugin({
  engines: [CpgEngine],
  provides: [
    provide(ProcessGroups, { useClass: GroupsService, forOwner: (groups, owner) => groups.forOwner(owner) }),
  ],
});
