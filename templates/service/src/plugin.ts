import { Config, definePlugin, Logger, provide } from '@coterie/sdk';
import { __Name__Service } from './index.js';

/**
 * A daemon loads the plugin from this export. Each node starts the service before its engines, and stops it after them.
 */
export const plugin = definePlugin({
  provides: [
    provide(__Name__Service, {
      // Every process that runs actions creates its own instance, which is what a connection or a pool needs. Remove
      // this option if all users of the service on a node must share its state. Actions then receive a proxy, which
      // cannot pass cursors or streams.
      perProcess: true,
      inject: { config: Config, log: Logger },
      useFactory: ({ config, log }) => ({
        greet: (name: string) => `${String(config.section['greeting'])}, ${name}`,
        // Open and close your connections here. To react to new settings, use `config.onReload`, which notifies every
        // instance.
        open: () => log.info('started'),
        close: () => log.info('stopped'),
      }),
      start: (service) => service.open(),
      stop: (service) => service.close(),
    }),
  ],
});
