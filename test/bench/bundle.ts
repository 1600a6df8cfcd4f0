import { fileURLToPath } from 'node:url';

const root = new URL('../../../', import.meta.url);

export const CHECKOUT = fileURLToPath(root);

/** Loads the library as users install it. */
export function loadBundle(): Promise<typeof import('@reeve/library')> {
  return import(new URL('dist/index.js', root).href);
}
