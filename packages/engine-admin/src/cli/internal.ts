/** What only the command `coterie` itself needs. It may change in any release. */
export { nodesOf, settingsOf } from '../conf-text.js';
export { installationOf, type Installation } from './cluster/installation.js';
export { setStateAside } from './cluster/node-files.js';
export { Service } from './cluster/service.js';
