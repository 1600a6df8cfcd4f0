import { CodedError } from '@reeve/base';

export interface SecurityFacts {
  readonly code:
    | 'security_file_unreadable'
    | 'key_store_unusable'
    | 'key_store_type_unsupported'
    | 'certificate_not_valid'
    | 'jaas_unusable'
    | 'ensemble_secret_unusable';
  /** The setting that names the file. */
  readonly setting: string;
  readonly file: string;
  readonly reason: string;
}

/** A key store, trust store, JAAS file or ensemble secret is unusable. */
export class SecurityError extends CodedError<SecurityFacts> {
  constructor(facts: SecurityFacts, options?: ErrorOptions) {
    super(facts, `${facts.setting}=${facts.file}: ${facts.reason}`, options);
  }
}
