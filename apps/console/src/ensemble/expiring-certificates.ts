import { type CertificateExpiry, isExpiring } from '@reeve/base/certificates';
import type { HistoryState } from '@reeve/task-store';
import type { EnsembleView } from './ensemble-view.ts';

/** A certificate, with the process that uses it. */
export interface HeldCertificate extends CertificateExpiry {
  readonly holder: string;
}

export interface CertificateSources {
  readonly ensemble?: EnsembleView | undefined;
  readonly history?: Pick<HistoryState, 'servers'> | undefined;
  readonly others?: readonly HeldCertificate[] | undefined;
}

export interface CertificateProblem {
  readonly message: string;
  readonly hasExpired: boolean;
}

/** Describes each certificate that expires soon, earliest first. One that several processes use is listed once. */
export function listCertificateProblems(sources: CertificateSources, now: number): readonly CertificateProblem[] {
  const expiring = listHeld(sources).filter((held) => isExpiring(held, now));
  const earliestFirst = expiring.toSorted((a, b) => a.expiresAt - b.expiresAt);
  return Array.from(Map.groupBy(earliestFirst, (held) => `${held.expiresAt} ${held.subject}`).values(), (uses) => {
    const { subject, expiresAt } = uses[0] as HeldCertificate;
    const names = new Set(uses.map(({ holder, source }) => `${holder}, ${source}`));
    const hasExpired = now >= expiresAt;
    const time = `${new Date(expiresAt).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
    const message = `Certificate ${subject} ${hasExpired ? 'expired' : 'expires'} at ${time} (${[...names].join('; ')})`;
    return { message, hasExpired };
  });
}

function listHeld({ ensemble, history, others = [] }: CertificateSources): readonly HeldCertificate[] {
  return [
    ...(ensemble?.members ?? []).flatMap(({ address, certificates = [] }) =>
      certificates.map((expiry) => ({ ...expiry, holder: `coordinator ${address}` })),
    ),
    ...(history?.servers ?? []).flatMap(({ host, certificate }) =>
      certificate === undefined ? [] : { ...certificate, holder: `history on ${host}` },
    ),
    ...others,
  ];
}
