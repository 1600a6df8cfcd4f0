import { type Scope } from './reference.ts';
import type { Condition } from './workflow.ts';
export declare function isItemCondition({ value, equals }: Condition): boolean;
export declare function isConditionMet(condition: Condition, scope: Scope): boolean;
