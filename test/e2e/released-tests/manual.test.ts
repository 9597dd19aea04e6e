import { describePart } from './describe-part.js';

describePart('the manual', ['test/e2e/manual.', 'test/simulation/manual.', 'test/repository/listings.']);
