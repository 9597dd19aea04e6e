import { declareErrors } from '@coterie/sdk';

export const errors = declareErrors({
  COTERIE_W_METRICS_ADDRESS: {
    meaning:
      "This node's metrics cannot be scraped, because the daemon cannot listen on the address in the metrics section. The rest of the node works.",
    remedy:
      'The daemon retries automatically. If another program uses the port, choose a different port in the "listen" setting, and run "coterie reload".',
  },
  COTERIE_W_METRICS_EXPOSED: {
    meaning:
      'Other machines can reach the metrics of this node. They show the names, addresses and votes of the nodes, but no messages and no keys.',
    remedy:
      'If this is intended, configure the firewall to admit only your monitoring system. Otherwise remove the "listen" setting from the metrics section.',
  },
});

type Codes = typeof errors;
declare module '@coterie/sdk' {
  interface DeclaredErrors extends Codes {}
}
