import { Config, definePlugin, Logger, provide } from '@coterie/sdk';
import { __Name__Service } from './index.js';

/** What a daemon loads. Each node makes the service once, starts it before its engines, and stops it after them. */
export const plugin = definePlugin({
  provides: [
    provide(__Name__Service, {
      inject: { config: Config, log: Logger },
      useFactory: ({ config, log }) => ({
        greet: (name: string) => `${String(config.section['greeting'])}, ${name}`,
        open: () => log.info('started'),
        close: () => log.info('stopped'),
      }),
      start: (service) => service.open(),
      stop: (service) => service.close(),
    }),
  ],
});
