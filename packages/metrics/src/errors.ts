import { declareErrors } from '@coterie/sdk';

export const errors = declareErrors({
  COTERIE_W_METRICS_ADDRESS: {
    meaning:
      'This node cannot be scraped, because the daemon cannot listen on the address in the section metrics. The node itself works.',
    remedy:
      'The daemon tries again by itself. If another program has the port, write another one into the setting "listen", and run "coterie reload".',
  },
  COTERIE_W_METRICS_EXPOSED: {
    meaning:
      'Other machines can reach the metrics of this node. They show the names, addresses and votes of the nodes, but no messages and no keys.',
    remedy:
      'If this is intended, let the firewall admit only your monitoring. Otherwise remove the setting "listen" from the section metrics.',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
