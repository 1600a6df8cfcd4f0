/** Returns the path of a namespace's access record. */
export function accessPath(root: string): string {
  return `${root}/access`;
}

/** Returns the path of the copy of the access record that has no password hashes. */
export function summaryPath(root: string): string {
  return `${root}/access-summary`;
}
