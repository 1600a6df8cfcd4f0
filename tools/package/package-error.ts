/** The npm package cannot be built. */
export class PackageError extends Error {
  override readonly name = 'PackageError';
}
