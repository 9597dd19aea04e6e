import { Votes, definePlugin, provide } from '@coterie/sdk';
import { Primary, PrimaryComponent } from './primary.js';
import { QuorumEngine } from './quorum.js';
import { CountedVotes } from './vote-count.js';
import { VotequorumEngine } from './votequorum.js';
import { YkdEngine } from './ykd-engine.js';

export const plugin = definePlugin({
  engines: [QuorumEngine, VotequorumEngine, YkdEngine],
  provides: [
    provide(Primary, { useClass: PrimaryComponent, scope: 'plugin' }),
    provide(Votes, { useClass: CountedVotes }),
  ],
});
