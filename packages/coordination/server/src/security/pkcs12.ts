import forge from 'node-forge';

/**
 * Converts a PKCS12 file to PEM. Node's own PKCS12 support is not enough: it requires a key, and trusts every other
 * certificate in the file.
 *
 * @throws Error if the file is not PKCS12 or the password is wrong
 */
export function pkcs12Contents(bytes: Buffer, password: string): string {
  const asn1 = forge.asn1.fromDer(bytes.toString('latin1'));
  const store = forge.pkcs12.pkcs12FromAsn1(asn1, false, password);
  const bags = store.safeContents.flatMap(({ safeBags }) => safeBags);
  return bags.map(bagToPem).join('\n');
}

function bagToPem(bag: forge.pkcs12.Bag): string {
  const { certBag, keyBag, pkcs8ShroudedKeyBag } = forge.pki.oids;
  switch (bag.type) {
    case certBag:
      return pem('CERTIFICATE', bag.cert ? forge.pki.certificateToAsn1(bag.cert) : bag.asn1);
    case keyBag:
    case pkcs8ShroudedKeyBag:
      return pem('PRIVATE KEY', bag.key ? privateKeyInfo(bag.key) : bag.asn1);
    default:
      return '';
  }
}

function privateKeyInfo(key: forge.pki.PrivateKey): forge.asn1.Asn1 {
  return forge.pki.wrapRsaPrivateKey(forge.pki.privateKeyToAsn1(key));
}

function pem(type: string, asn1: forge.asn1.Asn1): string {
  const base64 = Buffer.from(forge.asn1.toDer(asn1).getBytes(), 'latin1').toString('base64');
  // Avoid empty lines: OpenSSL treats the text before one as a header.
  const lines = base64.match(/.{1,64}/g) ?? [];
  return [`-----BEGIN ${type}-----`, ...lines, `-----END ${type}-----`].join('\n');
}
