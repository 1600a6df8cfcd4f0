/** Truncates client input for an error message. */
export function excerpt(text: string, lengthMax = 200): string {
  return text.length <= lengthMax ? text : `${text.slice(0, lengthMax - 1)}…`;
}
