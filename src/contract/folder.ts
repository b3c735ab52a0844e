import { z } from 'zod';

/** An absolute path on a host. */
export const folderSchema = z
  .string()
  .trim()
  .max(500)
  .regex(/^\/[^\0\n]*$/, 'Enter an absolute path, which starts with /.')
  .refine((path) => !path.split('/').includes('..'), 'Enter the path without "..".')
  .transform((path) => path.replace(/\/+/g, '/').replace(/(?<=.)\/$/, ''));
