// Jest resolves zod's index of locales to this module. The bundle also has English only.
export { default as en } from '../../node_modules/zod/v4/locales/en.js';
