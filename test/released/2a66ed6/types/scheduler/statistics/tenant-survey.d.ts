import type { FairShares } from '../fairness/fair-shares.ts';
export interface TenantSurvey {
    readonly queue: string;
    readonly fairnessKey: string | undefined;
    readonly waiting: number;
    readonly running: number;
}
export declare function surveyTenants(shares: FairShares): readonly TenantSurvey[];
