export { shown } from '@coterie/sdk/internal';
