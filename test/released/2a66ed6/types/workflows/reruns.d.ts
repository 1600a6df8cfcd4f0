import type { Tags } from '../tasks/index.ts';
import { type Workflow } from './workflow.ts';
export declare function buildRerunTest(workflow: Workflow): (tags: Tags) => boolean;
