/** How an import handles an existing znode that differs. */
export const CONFLICT_CHOICES = ['refuse', 'overwrite', 'skip'] as const;
export type ConflictChoice = (typeof CONFLICT_CHOICES)[number];
