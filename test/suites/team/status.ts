// The status from the administrator's host.
import type { TeamCase } from './team.ts';

export const statusCases: readonly TeamCase[] = [
  {
    name: 'status: a colleague reads it from a copy of the folder',
    level: 'full',
    play: async ({ bob }) => {
      await bob.expectExit(0, 'status region.yaml');
    },
  },
];
