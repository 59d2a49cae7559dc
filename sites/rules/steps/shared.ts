// The steps that the rules of several situations have in common.
import { closingReasons, planClientCutOff, type Decision, type Facts, type Step } from '../facts.ts';

export type SituationRule = (facts: Facts) => Decision;

/**
 * Returns the steps that ask the voters for a new epoch. The requested epoch is saved first, so that the site
 * recognises it after an interruption.
 */
export function planEpochAcquisition(epoch: number): readonly Step[] {
  return [
    { do: 'save state', state: { requested: epoch } },
    { do: 'acquire lease', epoch },
    { do: 'save state', state: { epoch } },
  ];
}

/**
 * Returns the steps that promote this site and open PostgreSQL's port to clients. In a region Pacemaker may promote
 * another node, so `cfha sites watch` on the promoted node opens the port later.
 */
export function planPromotion({ reports, region, loss }: Facts, epoch: number): readonly Step[] {
  const open: Step = reports === undefined ? { do: 'open gate' } : { do: 'renew lease', epoch };
  return [
    { do: 'promote', loss },
    { do: 'save state', state: { failures: 0 } },
    ...(region === undefined ? [open] : []),
  ];
}

/** Returns the steps that make a single server a running primary, after a command has acquired the epoch. */
export function planPrimaryRole({ server, loss }: Pick<Facts, 'server' | 'loss'>): readonly Step[] {
  if (server === 'standby') return [{ do: 'promote', loss }];
  return server === 'stopped' ? [{ do: 'start server' }] : [];
}

export function planGateClosing(facts: Facts): readonly Step[] {
  return facts.gate === 'open' ? planClientCutOff(closingReasons[facts.server]) : [];
}
