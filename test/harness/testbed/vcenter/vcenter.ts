// What the vCenter does, whichever way it is asked: sessions, and power tasks that are carried out on the nodes.
import { randomBytes, timingSafeEqual } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { diskGeneration } from '../disks/disk.ts';
import type { Layout } from '../layout.ts';
import { boot } from '../lifecycle.ts';
import { whileLocked } from '../host/lock.ts';
import { powerOff } from '../node.ts';
import { noteOperation } from './fence-log.ts';
import { machinesOf, type Machine, type Power } from './inventory.ts';
import { isSuspended, resume, suspend } from './suspension.ts';

const user = 'cfha';

export type Fault = Readonly<{
  fault: 'InvalidLogin' | 'NotAuthenticated' | 'InvalidPowerState' | 'ManagedObjectNotFound' | 'NotSupported';
  message: string;
}>;
export type Credentials = Readonly<{ user: string; password: string }>;
/** Who asks: the address, and the session if there is one. */
export type Caller = Readonly<{ from: string; session?: string }>;

export type Vcenter = ReturnType<typeof openVcenter>;

/** The vCenter of a testbed. */
export function openVcenter(layout: Layout) {
  const sessions = new Set<string>();
  let tasks = 0;

  function note(
    caller: Caller,
    operation: string,
    more: Readonly<{ machine?: Machine; result?: string; user?: string }> = {},
  ): void {
    const { machine, result = 'ok' } = more;
    noteOperation(layout, {
      at: new Date().toISOString(),
      from: caller.from,
      user: more.user ?? user,
      operation,
      vm: machine?.name ?? '',
      node: machine?.node ?? '',
      result,
    });
  }

  function login(caller: Caller, given: Credentials): string | undefined {
    const right = given.user === user && alike(given.password, readFileSync(layout.vcenter.password, 'utf8').trim());
    note(caller, 'Login', { result: right ? 'ok' : 'InvalidLogin', user: given.user });
    if (!right) return undefined;
    const session = randomBytes(20).toString('hex');
    sessions.add(session);
    return session;
  }

  function power(caller: Caller, machine: Machine, turn: Power): string | undefined {
    const operation = { on: 'PowerOnVM_Task', off: 'PowerOffVM_Task', suspended: 'SuspendVM_Task' }[turn];
    const possible = turn === 'suspended' ? machine.power === 'on' : machine.power !== turn;
    note(caller, operation, { machine, result: possible ? 'ok' : 'InvalidPowerState' });
    if (!possible) return undefined;
    carryOut(layout, machine, turn).then(
      () => note(caller, `${operation} done`, { machine }),
      (error: unknown) => note(caller, `${operation} done`, { machine, result: String(error) }),
    );
    return `task-${++tasks}`;
  }

  return {
    machines: () => machinesOf(layout),
    isOpen: (caller: Caller) => caller.session !== undefined && sessions.has(caller.session),
    note,
    login,
    logout: (caller: Caller) => sessions.delete(caller.session ?? ''),
    /** Begins a power task and names it; undefined if the machine's power is so already. */
    power,
  };
}

// A machine must boot for longer than Corosync needs to notice its loss (token 3 s, consensus 3.6 s). Otherwise a
// fenced live node returns before it counts as lost, and its Pacemaker treats the fencing as ineffective.
export const firmwareSeconds = 6;

async function carryOut(layout: Layout, machine: Machine, turn: Power): Promise<void> {
  const generation = diskGeneration(layout, machine.node);
  await whileLocked(layout.lock, async () => {
    // asked before a `load`, done after it: would hit a machine that is not the one that was meant
    if (diskGeneration(layout, machine.node) !== generation) throw new Error('another disk was loaded meanwhile');
    if (turn !== 'on') await (turn === 'off' ? powerOff : suspend)(layout, machine.node);
    else if (isSuspended(layout, machine.node)) await resume(layout, machine.node);
    else await boot(layout, machine.node, firmwareSeconds);
  });
}

function alike(a: string, b: string): boolean {
  const [one, other] = [Buffer.from(a), Buffer.from(b)];
  return one.length === other.length && timingSafeEqual(one, other);
}
