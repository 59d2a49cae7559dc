// What a node publishes about its server's fitness to be the primary. Pure.
import * as z from 'zod';
import { recordOf } from '../../../lib/record-schema.ts';
import { turnsSchema, type Topic } from '../topic.ts';
import { unopenableSchema } from './application.ts';

export const defectSchema = z.object({
  code: z.enum(['SOFTWARE_MISSING', 'SETTINGS_UNFIT', 'PROMOTION_BLOCKED']),
  /** Completes "on db2, …". */
  says: z.string(),
  todo: z.string(),
  /**
   * True if the defect counts only on a standby whose primary does not have it. Otherwise a failover would change
   * nothing.
   */
  relative: z.boolean().optional(),
  /** What is defective, such as `library citext`. Nodes compare their relative defects by it. */
  subject: z.string().optional(),
  /**
   * What a restart would make of the server: one that does not start or admits no standby (`broken`), or one without
   * clients (`deaf`).
   */
  afterRestart: z.enum(['broken', 'deaf']).optional(),
});

export type Defect = z.infer<typeof defectSchema>;

const schema = z.object({
  defects: z.array(defectSchema),
  /** Settings that are defects only where the primary has better ones. */
  weaknesses: z.array(defectSchema).default([]),
  /** The versions of the libraries by which the databases sort text. */
  sorting: recordOf(z.string()),
  /** The rules of pg_hba.conf for clients on other hosts, in their order. */
  rules: z.array(z.tuple([z.number(), z.string()])),
  /** True if pg_hba.conf has changed since the server has loaded it. */
  unloaded: z.boolean(),
  /** The problems of slots and certificate, which only a query on this node shows. */
  own: z.array(
    z.object({
      code: z.enum(['SLOTS_UNLIMITED', 'SLOTS_UNUSED', 'CERTIFICATE_EXPIRES']),
      says: z.string(),
      todo: z.string(),
    }),
  ),
  /**
   * The warnings that only a query on this node shows, without their changing figures. `node`: the server that one is
   * about.
   */
  warnings: z.array(z.object({ code: z.string(), node: z.string().optional() })).optional(),
  /** The settings that wait for a restart. */
  pending: z.array(z.string()),
  unopenable: z.array(unopenableSchema).optional(),
  turns: turnsSchema,
  /** When the first certificate of the server's chain expires, in ms since 1970. */
  certificateExpiryMs: z.number().optional(),
});

export const ownProblemsSchema = schema.shape.own;

export type ServerFitness = z.infer<typeof schema>;

export const serverTopic: Topic<ServerFitness> = { name: 'server', subject: 'its software and settings', schema };
