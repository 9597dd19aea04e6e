/** The first module of a member's thread. */
import { recordModules } from '@coterie/platform/modules';

recordModules();
await import('./worker.js');
