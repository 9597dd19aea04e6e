/** For the tools and the build of this project. These exports are not public, so no plugin imports them. */
export * from '@coterie/contract/internal';
export * from '@coterie/define/internal';

// Releases had these here before they became public.
export {
  AgreedClock,
  Alarm,
  type CodeOrigin,
  codeOrigin,
  ImportableEngines,
  loggerOf,
  type MemoryLimits,
  NodeMemory,
  refuseExit,
  systemMemory,
} from '@coterie/contract/host';
