export { shown } from '@coterie/contract/internal';
