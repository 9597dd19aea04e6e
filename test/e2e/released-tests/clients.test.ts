import { describePart } from './describe-part.js';

/** These use no interface that the others do not, and today's suite has them too. */
const UNDER_LOAD = 'blocked for a minute|clients that never read';

describePart('clients of real nodes', ['test/e2e/clients.', 'test/e2e/containment/reads.'], () => UNDER_LOAD);
