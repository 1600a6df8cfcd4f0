/**
 * Formats a certificate's subject like Java's `X500Principal.getName()` (RFC 2253), the form used in `x509` ACLs.
 * Node's own rendering is lossy.
 *
 * @param certificate a DER certificate that TLS has verified
 */
export function subjectName(certificate: Buffer): string {
  const [body] = children(read(certificate, 0));
  const fields = children(body as Der);
  // The fields are: version (omitted in v1), serialNumber, signature, issuer, validity, subject.
  const subject = fields[fields[0]?.tag === VERSION_TAG ? 5 : 4] as Der;
  return children(subject).map(relativeName).reverse().join(',');
}

interface Der {
  readonly tag: number;
  /** The whole element, including its tag and length. */
  readonly all: Buffer;
  readonly content: Buffer;
}

const VERSION_TAG = 0xa0;
/** UTF8String, PrintableString, T61String, IA5String, GeneralString, BMPString and UniversalString. */
const TEXT_TAGS: ReadonlySet<number> = new Set([0x0c, 0x13, 0x14, 0x16, 0x1b, 0x1e, 0x1c]);

/** The attributes that have a keyword in RFC 2253. */
const KEYWORDS: Readonly<Record<string, string>> = {
  '2.5.4.3': 'CN',
  '2.5.4.6': 'C',
  '2.5.4.7': 'L',
  '2.5.4.8': 'ST',
  '2.5.4.9': 'STREET',
  '2.5.4.10': 'O',
  '2.5.4.11': 'OU',
  '0.9.2342.19200300.100.1.1': 'UID',
  '0.9.2342.19200300.100.1.25': 'DC',
};

function relativeName(set: Der): string {
  return children(set).map(attribute).join('+');
}

function attribute(sequence: Der): string {
  const [type, value] = children(sequence) as [Der, Der];
  const oid = objectIdentifier(type.content);
  const keyword = KEYWORDS[oid];
  if (keyword === undefined || !TEXT_TAGS.has(value.tag)) return `${keyword ?? oid}=#${value.all.toString('hex')}`;
  return `${keyword}=${escaped(value.content.toString('utf8'))}`;
}

function escaped(value: string): string {
  const special = value.replace(/[,=+<>#;"\\]/g, '\\$&').replaceAll('\0', '\\00');
  return special.replace(/^ +|(?<! ) +$/g, (spaces) => spaces.replaceAll(' ', '\\ '));
}

function objectIdentifier(bytes: Buffer): string {
  const numbers: bigint[] = [];
  let number = 0n;
  for (const byte of bytes) {
    number = number * 128n + BigInt(byte & 0x7f);
    if (byte >= 0x80) continue;
    numbers.push(number);
    number = 0n;
  }
  const [first = 0n, ...rest] = numbers;
  const top = first < 80n ? first / 40n : 2n;
  return [top, first - top * 40n, ...rest].join('.');
}

function children({ content }: Der): readonly Der[] {
  const found: Der[] = [];
  for (let at = 0; at < content.length;) {
    const value = read(content, at);
    found.push(value);
    at += value.all.length;
  }
  return found;
}

function read(bytes: Buffer, start: number): Der {
  const tag = bytes.readUInt8(start);
  const short = bytes.readUInt8(start + 1);
  const lengthBytes = short < 0x80 ? 0 : short & 0x7f;
  const length = lengthBytes === 0 ? short : bytes.readUIntBE(start + 2, lengthBytes);
  const head = start + 2 + lengthBytes;
  const end = head + length;
  return { tag, all: bytes.subarray(start, end), content: bytes.subarray(head, end) };
}
