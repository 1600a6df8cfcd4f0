import type { Patch } from './bundle.ts';

export interface Revert {
  readonly patches: readonly Patch[];
}

export const REVERTS: Readonly<Record<string, Revert>> = {};
