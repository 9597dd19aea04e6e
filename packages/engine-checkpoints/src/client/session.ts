import { CsError, empty } from '@coterie/sdk';
import { unless, type ChannelOptions, type Connection } from '@coterie/sdk/client';
import { CheckpointsRequest, SERVICE, STALENESS_EVENT, Staleness } from '../wire.js';

/** Milliseconds for which a client waits for a daemon that restarts. */
const RESTART = 10_000;

/** What a client knows on one connection. */
export interface Session {
  /** Another partition may have changed the tables. */
  stale: boolean;
  /** The daemon answers pipelined writes in their order. */
  pipelines: boolean;
  /** The last long write: the service takes the pieces of one value at a time. */
  upload: Promise<unknown> | undefined;
}

export const CHECKPOINTS: ChannelOptions<Session> = {
  service: SERVICE,
  plugin: '@coterie/engine-checkpoints',
  requests: CheckpointsRequest,
  grace: RESTART,
  async prepare(connection: Connection): Promise<Session> {
    const session: Session = { stale: false, pipelines: false, upload: undefined };
    connection.on(STALENESS_EVENT, Staleness, ({ stale }) => void (session.stale = stale !== 0));
    const following = connection.call(CheckpointsRequest.follow, empty, undefined, empty);
    await ifKnown(following.then(() => void (session.pipelines = true)));
    return session;
  },
};

/** Ignores the answer that an older daemon gives to a request that it does not know. */
export function ifKnown(answer: Promise<undefined>): Promise<undefined> {
  return unless(undefined, [CsError.INVALID_PARAM], answer);
}
