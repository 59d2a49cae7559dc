// How a primary that is cut off asks its standbys what they reach, and how they answer. Both travel over Corosync's
// remaining link.
import { monotonicMs } from '../../../lib/host/clock.ts';
import { isAddress } from '../../../lib/host/network/address.ts';
import { probePort } from '../../../lib/host/network/port-probe.ts';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { findPrimaryNode, type NodeView } from '../../../lib/pacemaker/cib/region-view.ts';
import { publishPrivatelyArgv, readPrivateAttribute } from '../../../lib/pacemaker/private-attributes.ts';
import { readAgentParameters } from '../../../status/facts/agent-parameters.ts';
import type { MeasureContext } from '../../measurer.ts';
import { runProgram, writeAttribute } from '../../../operate/roles/change/programs.ts';
import type { WatcherContext } from '../../region.ts';
import { sights, type Sight, type Testimony } from './cut-rules.ts';
import { findDevice } from './devices.ts';
import { answerWaitMs, askNeighbours, hasAnyAnswered, knock } from './neighbours.ts';

/** `own`: the primary's addresses. `hosts`: its clients and neighbours, which a standby may not know. */
type Question = { readonly id: string; readonly own: readonly string[]; readonly hosts: readonly string[] };

const questionAttribute = { name: 'cfha-cut-off', lifetime: 'reboot' } as const;
/** The question's id, the sight, and a number that differs in each answer. */
const answerAttribute = 'cfha-reaches';
/** For this time after the virtual IP has ceased to answer, a standby looks for a question every second. */
const alertMs = 15_000;

export function writeQuestion(question: Question | undefined, { node, exec }: MeasureContext): Promise<void> {
  const value = question && [question.id, question.own.join(), question.hosts.join()].join('/');
  return writeAttribute({ ...questionAttribute, node, value }, exec);
}

export function readQuestion(node: NodeView | undefined): Question | undefined {
  const [id, own = '', hosts = ''] = getOwn(node?.attributes, questionAttribute.name)?.split('/') ?? [];
  return id === undefined ? undefined : { id, own: own.split(','), hosts: hosts.split(',').filter(isAddress) };
}

/**
 * Returns a function that reads the answers to one question. The age of an answer counts from the first call that has
 * seen it.
 */
export function createAnswerFollower(id: string, exec: Exec): () => Promise<ReadonlyMap<string, Testimony>> {
  const seen = new Map<string, { value: string; sight: Sight; atMs: number; doubtMs: number }>();
  const parse = (value: string) => {
    const sight = sights.find((one) => value.startsWith(`${id},${one},`));
    return sight && { value, sight };
  };
  return async () => {
    const answers = await readPrivateAttribute(exec, { name: answerAttribute, timeoutMs: 2000, parse });
    const nowMs = monotonicMs();
    for (const [node, answer] of Object.entries(answers)) {
      const before = seen.get(node) ?? { value: '', doubtMs: -Infinity };
      const doubtMs = answer.sight === 'primary' || answer.sight === 'nothing' ? nowMs : before.doubtMs;
      if (answer.value !== before.value) seen.set(node, { ...answer, atMs: nowMs, doubtMs });
    }
    return new Map(
      [...seen].map(([node, { sight, atMs, doubtMs }]) => [
        node,
        { sight, ageMs: nowMs - atMs, doubtAgeMs: nowMs - doubtMs },
      ]),
    );
  };
}

/** `asked` keeps the hosts of earlier looks, because the kernel forgets a neighbour that does not answer. */
type Inquiry = Question & { asked: readonly string[] };

async function lookAround(address: string, inquiry: Inquiry, { view, exec }: MeasureContext): Promise<Sight> {
  const device = findDevice(address);
  if (device === undefined) return 'nothing';
  const choice = { also: [...inquiry.asked, ...inquiry.hosts], except: [address, ...inquiry.own] };
  inquiry.asked = await askNeighbours(device, choice, exec);
  const target = { host: address, port: readAgentParameters(view).pgport };
  if ((await probePort(target, answerWaitMs)) !== 'silent') return 'primary';
  if (inquiry.asked.length === 0) return 'carrier';
  return (await hasAnyAnswered(device, inquiry.asked, exec)) ? 'others' : 'nothing';
}

/** Returns a standby's work of each second. Because of its knock, a primary without clients still receives packets. */
export function createAnswerer(
  readRegion: WatcherContext['readRegion'],
): (address: string, context: MeasureContext) => Promise<void> {
  let echoMs = -Infinity;
  let hasEcho = false;
  let inquiry: Inquiry | undefined;
  return async (address, context) => {
    void knock(address).then((answered) => {
      hasEcho = answered;
      if (answered) echoMs = monotonicMs();
    });
    const isAlert = !hasEcho && monotonicMs() - echoMs < alertMs;
    if (!isAlert && readQuestion(findPrimaryNode(context.view)) === undefined) return;
    const question = readQuestion(findPrimaryNode((await readRegion()).view));
    if (question === undefined) return;
    if (inquiry?.id !== question.id) inquiry = { ...question, asked: [] };
    const answer = [question.id, await lookAround(address, inquiry, context), Math.round(monotonicMs())];
    await runProgram(publishPrivatelyArgv(answerAttribute, answer.join()), context.exec);
  };
}
