/** The base class of layouts. It sets the root first, so that their fields can be derived from it. */
export class RootedPaths {
  /** Has no trailing slash. The empty string is the top of the tree. */
  readonly root: string;

  constructor(root = '/reeve') {
    this.root = root;
  }
}
