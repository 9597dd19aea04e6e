export { askFor, type Asker } from './ask.js';
export { describe, generate, type Choices, type Generated } from './generate.js';
export { reviewUnitFiles } from './unit-file.js';
export { KEY_SIZE, writeKey } from './key-file.js';
export { KINDS, type Kind } from './project.js';
export { writeAliases } from './aliases.js';
export { installPackages } from './package-manager.js';
export { upgradeProject } from './upgrade.js';
