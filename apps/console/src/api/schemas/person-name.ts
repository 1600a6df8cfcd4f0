import * as z from 'zod';
import { findNameFault, toPersonName } from '../../people/person-name.ts';

export const personName = z
  .string()
  .overwrite(toPersonName)
  .superRefine((name, context) => {
    const message = findNameFault(name);
    if (message !== undefined) context.addIssue({ code: 'custom', message });
  })
  .meta({ examples: ['grace@example.com'] });
