import * as z from 'zod';

export const blobField = z
  .object({
    id: z.string(),
    bytes: z.int(),
    sha256: z.string(),
    preview: z.string().describe('The beginning of the JSON.'),
  })
  .meta({ id: 'BlobReference', description: 'Replaces a large value. Get it from /tasks/{id}/value.' })
  .optional();
