/** The attribute keywords of a distinguished name that Java accepts (sun.security.x509.AVAKeyword). */
const keywords = new Set(
  'CN,C,L,S,ST,O,OU,T,IP,STREET,DC,DNQUALIFIER,DNQ,SURNAME,GIVENNAME,INITIALS,GENERATION,EMAIL,EMAILADDRESS,UID,SERIALNUMBER'.split(
    ',',
  ),
);
const OID = /^(?:OID\.)?(?:[01]\.(?:[0-9]|[1-3][0-9])|2\.\d+)(?:\.\d+)*$/;
/** One `keyword=value` and its trailing separator. The value is quoted, hexadecimal, or plain with escapes. */
const PART =
  /\s*([A-Za-z0-9.]+)\s*=\s*(?:"(?:[^"\\]|\\[\s\S])*"\s*|#(?:[0-9a-fA-F]{2})+\s*|(?![\s#"])(?:[^,;+<>"\\]|\\[\s\S])*)([,;+]|$)/y;

/** Whether Java's X500Principal accepts the text, which makes it a valid `x509` ACL id. */
export function isDistinguishedName(text: string): boolean {
  if (text === '') return true;
  PART.lastIndex = 0;
  for (;;) {
    const match = PART.exec(text);
    if (match === null) return false;
    const keyword = (match[1] as string).toUpperCase();
    if (!keywords.has(keyword) && !OID.test(keyword)) return false;
    if (match[2] === '') return true;
  }
}

/** Whether the text is a valid `sasl` ACL id: `user`, or a Kerberos `service[/host]@realm`. */
export function isSaslName(text: string): boolean {
  return !text.includes('@') || /^[^/@]*(?:\/[^/@]*)?@[^/@]*$/.test(text);
}
