import { describePage } from './documentation/one-terminal.ts';

describePage('reference/sdk.md', 'foreseen');
