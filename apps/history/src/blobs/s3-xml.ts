import { XMLParser } from 'fast-xml-parser';

/** The elements that Reeve reads from the responses of S3. */
export interface S3Document {
  readonly Error?: { readonly Code?: string; readonly Message?: string; readonly Region?: string };
  readonly ListBucketResult?: {
    readonly IsTruncated?: string;
    readonly NextContinuationToken?: string;
    readonly Contents?: readonly { readonly Key: string; readonly Size: string }[];
  };
}

const parser = new XMLParser({ parseTagValue: false, htmlEntities: true, isArray: (name) => name === 'Contents' });

/** Returns no elements for a body that is not XML, such as the page of a proxy. */
export function parseXml(text: string): S3Document {
  try {
    return parser.parse(text) as S3Document;
  } catch {
    return {};
  }
}
