import { describe } from '@jest/globals';
import { startApacheEnsemble } from '@reeve/testkit';
import { ensembleCases } from '../../e2e/coordinator/ensemble-cases.ts';

describe('an Apache ZooKeeper ensemble', () => void ensembleCases(startApacheEnsemble));
