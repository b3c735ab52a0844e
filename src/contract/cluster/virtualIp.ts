import { z } from 'zod';

/** Virtual IPs: each is on one host of the cluster at a time, and moves to another host if that one fails. */

/** Prefix of the IDs of its Pacemaker resource and location constraint. */
export const virtualIpIdPrefix = 'virtual-ip-';

/** Also the rest of the resource ID. */
export const virtualIpNameSchema = z
  .string()
  .regex(
    /^[a-z0-9](?:[a-z0-9-]{0,30}[a-z0-9])?$/,
    'Use lower-case letters, digits and hyphens, 32 at most, with a letter or digit first and last.',
  );

const addressSchema = z.union([z.ipv4(), z.ipv6()], 'This is not an IPv4 or IPv6 address.');

const ipv4Bits = 32;

export const virtualIpSpecSchema = z
  .object({
    name: virtualIpNameSchema,
    address: addressSchema,
    /** Prefix length of its network: 24 for 255.255.255.0. */
    prefixLength: z.number().int().min(1).max(128),
    /** Network card that carries the address. Absent to use the one in the same network. */
    networkCard: z
      .string()
      .regex(/^[A-Za-z0-9._-]{1,15}$/, 'This is not the name of a network interface.')
      .optional(),
    /** The host that has the address whenever possible. Absent if it stays where it last was. */
    preferredHost: z.string().min(1).optional(),
  })
  .refine(({ address, prefixLength }) => address.includes(':') || prefixLength <= ipv4Bits, {
    message: 'The prefix length of an IPv4 address is 32 at most.',
    path: ['prefixLength'],
  });
export type VirtualIpSpec = z.infer<typeof virtualIpSpecSchema>;

export const virtualIpSchema = z.object({
  /** The name that the admin gave it. */
  name: z.string(),
  /** An IPv4 or IPv6 address. */
  address: z.string(),
  /** Prefix length of its network. */
  prefixLength: z.number().int(),
  /** The interface that carries it, if the admin chose one. */
  networkCard: z.string().optional(),
  /** The host that has it whenever possible. */
  preferredHost: z.string().optional(),
  /** The host that currently has the address. */
  on: z.string().nullable(),
  /** State of its Pacemaker resource. */
  state: z.enum(['started', 'stopped', 'failed', 'unknown']),
  /** The host on which it could not be brought up, and why. */
  failure: z.string().optional(),
});
export type VirtualIp = z.infer<typeof virtualIpSchema>;
