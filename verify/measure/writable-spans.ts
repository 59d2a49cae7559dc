// Finds out from the test writes of client/prober.ts whether two servers accepted writes at the same time.

export type WriteProbeResult = { readonly node: string; readonly atMs: number; readonly writable: boolean };

export type WriteOverlap = { readonly nodes: readonly [string, string]; readonly atMs: number };

/**
 * Returns two servers that accepted writes at the same time; undefined if there are none. The servers are tested at
 * different moments. So A and B overlap if A accepted writes before and after a write on B, and refused none in
 * between.
 */
export function findWriteOverlap(answers: readonly WriteProbeResult[]): WriteOverlap | undefined {
  const sorted = answers.toSorted((a, b) => a.atMs - b.atMs);
  /** For each writable node: the other nodes that have accepted a write since that node's last write, and when. */
  const since = new Map<string, Map<string, number>>();
  for (const { node, atMs, writable } of sorted) {
    if (!writable) {
      since.delete(node);
      continue;
    }
    const [other] = since.get(node) ?? [];
    if (other !== undefined) return { nodes: [node, other[0]], atMs: other[1] };
    for (const [name, others] of since) if (name !== node && !others.has(node)) others.set(node, atMs);
    since.set(node, new Map());
  }
  return undefined;
}

export type WritableSpan = { readonly node: string; readonly fromMs: number; readonly toMs: number };

/**
 * Returns the time spans in which each node accepted writes. A span ends when the node has accepted no write for two
 * seconds.
 */
export function listWritableSpans(answers: readonly WriteProbeResult[]): readonly WritableSpan[] {
  const spans: { node: string; fromMs: number; toMs: number }[] = [];
  for (const { node, atMs } of answers.filter(({ writable }) => writable).toSorted((a, b) => a.atMs - b.atMs)) {
    const last = spans.findLast((span) => span.node === node);
    if (last !== undefined && atMs - last.toMs < 2000) last.toMs = atMs;
    else spans.push({ node, fromMs: atMs, toMs: atMs });
  }
  return spans;
}
