import { empty } from '@coterie/sdk';
import type { ChannelOptions, Connection } from '@coterie/sdk/client';
import { CheckpointsRequest, SERVICE, STALENESS_EVENT, Staleness } from '../wire.js';

/** Milliseconds for which a client waits for a daemon that restarts. */
const RESTART = 10_000;

/** What a client knows on one connection. */
export interface Session {
  /** Another partition may have changed the tables. */
  stale: boolean;
  /** The last long write: the service takes the pieces of one value at a time. */
  upload: Promise<unknown> | undefined;
}

export const CHECKPOINTS: ChannelOptions<Session> = {
  service: SERVICE,
  plugin: '@coterie/engine-checkpoints',
  requests: CheckpointsRequest,
  grace: RESTART,
  async prepare(connection: Connection): Promise<Session> {
    const session: Session = { stale: false, upload: undefined };
    connection.on(STALENESS_EVENT, Staleness, ({ stale }) => void (session.stale = stale !== 0));
    await connection.call(CheckpointsRequest.follow, empty, undefined, empty);
    return session;
  },
};
