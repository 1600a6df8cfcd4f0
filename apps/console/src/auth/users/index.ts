/** The sign-outs of a console's users. */

export { foldName } from './sign-outs.ts';
export { SIGN_OUT_MS } from './user-directory.ts';
export { type SeenUser, UserStore } from './user-store.ts';
