import { describePart } from './describe-part.js';

describePart('clients of real nodes', ['test/e2e/clients.', 'test/e2e/containment/reads.']);
