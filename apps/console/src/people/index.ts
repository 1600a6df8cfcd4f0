/** The people who use a namespace, and the end of their access. */

export type { PersonReport } from '../api/schemas/responses.ts';
export { hasName } from '../auth/users/person.ts';
export { SIGN_OUT_MS } from '../auth/users/user-directory.ts';
export { isAccessShared, People } from './people.ts';
