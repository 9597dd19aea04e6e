import { describePart } from './describe-part.js';

describePart('engines and examples', ['packages/engine-', 'examples/']);
