import { ServiceEngine } from '@coterie/sdk';

@ServiceEngine({ name: 'admin', service: 75 })
export class AdminEngine {}
