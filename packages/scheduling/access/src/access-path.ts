/** Returns the path of a namespace's access record. */
export function accessPath(root: string): string {
  return `${root}/access`;
}
