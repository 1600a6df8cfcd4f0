import { LINK_USER_NAME, type Person } from '../users/person.ts';

interface Created {
  readonly name: string;
  readonly createdAt: number;
  readonly createdBy?: string;
  readonly owner?: Person;
}

/** Derives the owner of each key that records only its creator, which may be an older key. */
export function withOwners<Key extends Created>(keys: readonly Key[]): readonly Key[] {
  const byName = new Map(keys.map((key) => [key.name, key]));
  const findParent = ({ createdBy = '', createdAt }: Key) => {
    const parent = byName.get(createdBy);
    return parent !== undefined && parent.createdAt < createdAt ? parent : undefined;
  };
  return keys.map((key) => {
    if (key.owner !== undefined) return key;
    let first = key;
    for (let parent = findParent(first); parent !== undefined; parent = findParent(first)) first = parent;
    const { createdBy = LINK_USER_NAME } = first;
    return createdBy === LINK_USER_NAME ? key : { ...key, owner: [createdBy] };
  });
}
