import { Config, definePlugin, Logger, provide } from '@coterie/sdk';
import { __Name__Service } from './index.js';

/** What a daemon loads. Each node starts the service before its engines, and stops it after them. */
export const plugin = definePlugin({
  provides: [
    provide(__Name__Service, {
      // Each process of actions makes its own instance, as a connection or a pool needs. Remove this if all users on a
      // node must share one state: actions then get a proxy, through which no cursor or stream can pass.
      perProcess: true,
      inject: { config: Config, log: Logger },
      useFactory: ({ config, log }) => ({
        greet: (name: string) => `${String(config.section['greeting'])}, ${name}`,
        // Open and close connections here. `config.onReload` tells each instance of new settings.
        open: () => log.info('started'),
        close: () => log.info('stopped'),
      }),
      start: (service) => service.open(),
      stop: (service) => service.close(),
    }),
  ],
});
