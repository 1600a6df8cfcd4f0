/** Znode data in JSON: a string if it is valid UTF-8, otherwise base64. Null data stays null. */
export type DataText = { readonly data: string | null } | { readonly base64: string };

export function toDataText(data: Buffer | null): DataText {
  if (data === null) return { data: null };
  const text = data.toString('utf8');
  return Buffer.from(text, 'utf8').equals(data) ? { data: text } : { base64: data.toString('base64') };
}

export function fromDataText(text: DataText): Buffer | null {
  if ('base64' in text) return Buffer.from(text.base64, 'base64');
  return text.data === null ? null : Buffer.from(text.data, 'utf8');
}

/** Formats data on one line, quoted and truncated. */
export function dataLine(data: Buffer | null, charactersMax = 60): string {
  const text = toDataText(data);
  if ('base64' in text) return `(${data?.length} bytes of binary data)`;
  if (text.data === null) return '(null)';
  const quoted = JSON.stringify(text.data);
  return quoted.length <= charactersMax ? quoted : `${quoted.slice(0, charactersMax - 1)}…`;
}
