import { fileURLToPath } from 'node:url';

/** Holds one directory per released commit. */
export const releasedDirectory = fileURLToPath(new URL('../released', import.meta.url));
