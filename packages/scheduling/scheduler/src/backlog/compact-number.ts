/**
 * Returns a number in the form that takes the least memory. V8 stores a 32-bit integer in the field itself, and allocates
 * any other number, also a small one that it has computed from large ones or read from a `Float64Array`.
 */
export function toCompactNumber(value: number): number {
  const asInt32 = value | 0;
  return asInt32 === value ? asInt32 : value;
}
