import { expect, test } from 'vitest';
import { accountOf, publicKeyOf } from './credentials.ts';

const login = { clusterId: 'c1', clusterKey: Buffer.alloc(32, 1) };
const logins = [login, { ...login, clusterId: 'c2' }, { ...login, clusterKey: Buffer.alloc(32, 2) }];

test('each cluster has its own key, and each of its hosts its own password', () => {
  expect(new Set(logins.map((one) => publicKeyOf(one).split(' ')[1])).size).toBe(3);
  const passwords = logins.flatMap((one) =>
    ['a', 'b'].map((hostKey) => accountOf(one, { hostKey }).password),
  );
  expect(new Set(passwords).size).toBe(6);
  for (const password of passwords) expect(password).toMatch(/^[a-z](?=.*[A-Z])(?=.*\d.)[\w-]{20,38}$/);
});

test('key and password stay as they are, since hosts that were added have them', () => {
  expect([publicKeyOf(login), accountOf(login, { hostKey: 'a' })]).toMatchInlineSnapshot(`
    [
      "ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBOZpeLlnGhkeVZHyCVwPINmwx5gdt0ZkPW1T2io24RgSGDw1psp/cej6LU0X91FyMVnQkCJRVletTrHHTOCsGp4= minime-c1-key",
      {
        "password": "m7Q_uWvhVXYU8aZw0_J4XR3TO7WHcsKk",
        "role": "minime-c1-role",
        "user": "minime-c1-api",
      },
    ]
  `);
});
