import ts from 'typescript-5';

/** Returns the members of a union, or the type itself if it is not a union. */
export function membersOf(type: ts.Type): readonly ts.Type[] {
  return type.isUnion() ? type.types : [type];
}

/** Whether two object types have the same discriminant values. */
export function isSameKind(checker: ts.TypeChecker, { source, target }: Record<'source' | 'target', ts.Type>): boolean {
  if (!isRecord(source) || !isRecord(target)) return false;
  const kinds = kindOf(checker, source);
  return Object.entries(kindOf(checker, target)).every(
    ([name, kind]) => kinds[name] === undefined || kinds[name] === kind,
  );
}

/** Whether `one` is a new member of a discriminated union. */
export function isFurtherKind(checker: ts.TypeChecker, one: ts.Type, members: readonly ts.Type[]): boolean {
  if (one.isStringLiteral()) return members.some((member) => member.isStringLiteral());
  const names = Object.keys(isRecord(one) ? kindOf(checker, one) : {});
  return members.some((member) => isRecord(member) && names.some((name) => name in kindOf(checker, member)));
}

/** Whether `one` is a literal or a discriminated member that matches none of `members`. */
export function isMissing(checker: ts.TypeChecker, one: ts.Type, members: readonly ts.Type[]): boolean {
  if (one.isStringLiteral()) return members.every((member) => member.isStringLiteral() && member.value !== one.value);
  return members.every((member) => isRecord(member) && !isSameKind(checker, { source: member, target: one }));
}

function isRecord(type: ts.Type): boolean {
  return (type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection)) !== 0;
}

/** Returns the literal-typed properties of an object type, as text. */
function kindOf(checker: ts.TypeChecker, type: ts.Type): Readonly<Record<string, string>> {
  const typed = checker.getPropertiesOfType(type).map((field) => [field.name, checker.getTypeOfSymbol(field)] as const);
  const literals = typed.filter(([, { flags }]) => (flags & ts.TypeFlags.Literal) !== 0);
  return Object.fromEntries(literals.map(([name, literal]) => [name, checker.typeToString(literal)]));
}
