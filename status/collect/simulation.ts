// Runs Pacemaker's scheduler on a copy of a CIB. crm_simulate(8) changes nothing in the cluster, and runs no agent.
import { readFile } from 'node:fs/promises';
import { describeProgramExit } from '../../agent/act/outcome.ts';
import { createTemporaryDirectory, removeOwnDirectory } from '../../lib/host/files/directories.ts';
import { getOwnIdentity } from '../../lib/host/identity.ts';
import { OperationalError, type Exec } from '../../lib/host/processes/exec.ts';
import { repeatIfDenied } from '../../lib/host/storage/background-file.ts';
import { formatElement } from '../../lib/markup.ts';
import { getOwn } from '../../lib/own-property.ts';
import {
  child,
  children,
  getElementId,
  readNvpairs,
  type Element,
  type Values,
} from '../../lib/pacemaker/cib/element.ts';
import { parseCib, type Cib } from '../../lib/pacemaker/cib/sections.ts';

/**
 * `attributes`: the transient attributes that agents would have written, by node. `events`: options such as
 * `--node-fail=db1`.
 */
export type Assumptions = { readonly attributes: Readonly<Record<string, Values>>; readonly events: readonly string[] };

/** Returns the CIB after one transition. Throws `OperationalError` if the simulation fails. */
export type Simulate = (cib: Cib, assumptions: Assumptions) => Promise<Cib>;

export function createSimulator(exec: Exec): Simulate {
  return async (cib, { attributes, events }) => {
    // crm_simulate works in the file of its result, and a CIB may hold passwords.
    const directory = createTemporaryDirectory('/run/cfha-simulation-', { ...getOwnIdentity(), mode: 0o700 });
    try {
      const result = await exec({
        argv: ['crm_simulate', '--quiet', '--simulate', '--xml-pipe', `--save-output=${directory}/cib.xml`, ...events],
        input: formatCib(cib, attributes),
        timeoutMs: 10_000,
      });
      if (result.code !== 0) throw new OperationalError(`crm_simulate: ${describeProgramExit(result)}`);
      return parseCib(await repeatIfDenied(() => readFile(`${directory}/cib.xml`, 'utf8')));
    } finally {
      removeOwnDirectory(directory);
    }
  };
}

function formatTree({ name, attributes, children: inner }: Element): string {
  return formatElement(name, attributes, ...inner.map(formatTree));
}

function formatCib({ attributes, configuration, status }: Cib, assumed: Assumptions['attributes']): string {
  const states = (status?.children ?? []).map((state) => {
    const values = getOwn(assumed, state.attributes['uname'] ?? '');
    return values === undefined ? state : setTransientAttributes(state, values);
  });
  const sections = [configuration ?? [], { name: 'status', attributes: {}, children: states }].flat();
  return formatTree({ name: 'cib', attributes, children: sections });
}

function setTransientAttributes(state: Element, values: Values): Element {
  const id = getElementId(state);
  const former = child(state, 'transient_attributes');
  const pairs = Object.entries({ ...readNvpairs(children(former, 'instance_attributes')), ...values }).map(
    ([name, value], n) => ({ name: 'nvpair', attributes: { id: `status-${id}-${n}`, name, value }, children: [] }),
  );
  const set = { name: 'instance_attributes', attributes: { id: `status-${id}` }, children: pairs };
  const others = state.children.filter((one) => one !== former);
  return { ...state, children: [{ name: 'transient_attributes', attributes: { id }, children: [set] }, ...others] };
}
