/** Access control: roles, and the znode ACLs derived from them. */
export { AccessError, type AccessFacts } from './access-error.ts';
export { accessPath } from './access-path.ts';
export type { AccessRecord } from './access-record.ts';
export { AccessRules, openAt } from './access-rules.ts';
export { AccessStore, type ApplyOptions, type Closing, inheritRoles, type Openness } from './access-store.ts';
export { type MissingRole, missingRole, missingRoleFor, type Refused } from './missing-role.ts';
export { type Letter, mayDo, type RoleHolders, rolesFor } from './rights.ts';
export { withRoleCheck } from './role-check.ts';
export { isRole, ROLE_MEANINGS, ROLES, type Role } from './roles.ts';
export { inNamespace, inNewNamespace } from './with-roles.ts';
