import { describePart } from './describe-part.js';

describePart('the testkit', ['packages/testkit/']);
