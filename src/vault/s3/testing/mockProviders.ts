import { type MockOptions, refusal } from './mockBucket.ts';

/** Mocks of what providers document, or what their source code shows. None was compared with the real service. */
export const mockProviders = {
  'Amazon S3': {},
  'Amazon S3 with SSE-KMS': { habits: { hasRandomEtags: true } },
  'Amazon S3 without object lock': { habits: { versions: 'off' } },
  'Backblaze B2': { habits: { versionIdLength: 99 } },
  'Hetzner (Ceph)': { habits: { redates: true, hasPlainMarker: true, pageSize: 3 } },
  MinIO: { habits: { lockRefusal: refusal(400, 'InvalidRequest', 'Object is WORM protected') } },
  Storj: { habits: { scansParent: true, pageSize: 3 } },
  'Versity 2025': { habits: { lockRefusal: refusal(405, 'MethodNotAllowed', 'The method is not allowed') } },
  'Versity 2026': { habits: { shortensLocks: true } },
  Garage: { habits: { versions: 'unknown', strayIds: 'ignored', ignoresLocks: true } },
  'Cloudflare R2': { habits: { versions: 'unknown', strayIds: 'refused' } },
  'a store that lists no ID that it has told': { habits: { versions: 'off', strayIds: 'refused' } },
  'OVHcloud with a cap in the policy': {
    before: ({ kind }) => (kind === 'setLock' ? refusal(403, 'AccessDenied', 'Access Denied.') : undefined),
  },
} satisfies Record<string, MockOptions>;
