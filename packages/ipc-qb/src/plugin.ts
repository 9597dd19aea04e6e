import { PeerCredentials, definePlugin, provide } from '@coterie/sdk';
import { QbFrontEnd } from './front-end.js';
import { NativePeerCredentials } from './peer-credentials.js';

export const plugin = definePlugin({
  frontEnds: [QbFrontEnd],
  provides: [provide(PeerCredentials, { useClass: NativePeerCredentials })],
});
