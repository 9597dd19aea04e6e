export { explainErrors } from '@coterie/cli-kit';
