/** What protects a namespace in the cluster that history is connected to. */
export interface Guard {
  /** The random id of the default namespace's tree. A restore and a migration keep it. */
  readonly cluster: string;
  readonly hasRoles: boolean;
  /** Whether the operator has given the archive to this cluster. */
  readonly isConfirmed: boolean;
}

/**
 * Returns why the archive must not be served, if so. Coordinators that start empty have no roles, so anyone can read their
 * token or become their operator.
 *
 * @param guardedBy the cluster whose roles have protected the archive, if any
 */
export function findRefusal(guardedBy: string | undefined, guard: Guard | undefined): string | undefined {
  if (guardedBy === undefined || guard?.isConfirmed || (guard?.hasRoles && guard.cluster === guardedBy)) return;
  if (guard === undefined) return 'History has not read the id of this cluster yet.';
  const fix = `Restore the coordinators, or check the roles and restart history with --confirm-cluster ${guard.cluster}`;
  return `This namespace was archived under roles that the coordinators have lost. ${fix}.`;
}
