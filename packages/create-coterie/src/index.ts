export { askFor, type Asker } from './ask.js';
export { describe, generate, type Choices, type Generated } from './generate.js';
export { KEY_SIZE, writeKey } from './key-file.js';
export { KINDS, type Kind } from './project.js';
export { writeAliases } from './install/aliases.js';
export type { Candidate, ChangeOptions } from './install/change.js';
export { settledPath } from './install/commit.js';
export { addPlugins, installPackages, removePlugins, type AddOptions } from './install/plugins.js';
export { upgradeProject } from './upgrade.js';
