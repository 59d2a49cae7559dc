// Draws the timeline of a drill as SVG: writes per second, the writable servers, the failure and the phases of the
// failover.
import type { DrillMeasurements } from '../drills/result.ts';
import { formatElement, escapeMarkup } from '../../lib/markup.ts';

const svgWidth = 960;
const marginLeft = 70;
/** Leaves room for the label of the last marker. */
const marginRight = 80;
const plotArea = { top: 0, height: 90 };
const nodeRowHeight = 26;
const nodeBarHeight = 8;
const labelRowHeight = 15;

/** Converts a time, in ms since 1970, to an x coordinate. */
type TimeScale = (ms: number) => number;

type Point = readonly [x: number, y: number];

function drawText([x, y]: Point, label: string, more: Readonly<Record<string, string | number>>): string {
  return formatElement('text', { x: roundToTenth(x), y: roundToTenth(y), ...more }, escapeMarkup(label));
}

function roundToTenth(value: number): number {
  return Math.round(value * 10) / 10;
}

/**
 * Draws one bar for each second: its height is the number of acknowledged writes. A second without writes is drawn as a
 * red area.
 */
function drawWriteBars({ perSecond, beganMs }: DrillMeasurements, x: TimeScale): readonly string[] {
  const most = Math.max(1, ...perSecond);
  const wide = Math.max(0.5, x(beganMs + 1000) - x(beganMs) - 0.5);
  const bottom = plotArea.top + plotArea.height;
  return perSecond.map((count, second) => {
    const tall = (count / most) * plotArea.height;
    const from = roundToTenth(x(beganMs + second * 1000));
    return count === 0
      ? formatElement('rect', {
          class: 'gap',
          x: from,
          y: plotArea.top,
          width: roundToTenth(wide),
          height: plotArea.height,
        })
      : formatElement('rect', {
          class: 'writes',
          x: from,
          y: roundToTenth(bottom - tall),
          width: roundToTenth(wide),
          height: roundToTenth(tall),
        });
  });
}

/** Draws the time axis, with ticks far enough apart for their labels. */
function drawTimeAxis({ measure, beganMs, brokenMs }: DrillMeasurements, x: TimeScale): readonly string[] {
  const zero = brokenMs ?? beganMs;
  const step = [1, 2, 5, 10, 20, 30, 60, 120].find((one) => measure.seconds / one <= 14) ?? 300;
  const first = Math.ceil((beganMs - zero) / 1000 / step);
  const last = Math.floor((beganMs - zero + measure.seconds * 1000) / 1000 / step);
  const bottom = plotArea.top + plotArea.height;
  return Array.from({ length: Math.max(0, last - first + 1) }, (_, n) => (first + n) * step).flatMap((second) => {
    const at = roundToTenth(x(zero + second * 1000));
    return [
      formatElement('line', { class: 'tick', x1: at, x2: at, y1: bottom, y2: bottom + 4 }),
      drawText([at, bottom + 15], `${String(second)} s`, { class: 'small', 'text-anchor': 'middle' }),
    ];
  });
}

type Marker = { readonly phase: string; readonly atMs: number; readonly evidence: string };

function listMarkers({ brokenMs, phases, healthyMs }: DrillMeasurements): readonly Marker[] {
  const mark = (phase: string, atMs: number | undefined) => (atMs === undefined ? [] : [{ phase, atMs, evidence: '' }]);
  return [...mark('failure', brokenMs), ...phases, ...mark('healthy', healthyMs)].toSorted((a, b) => a.atMs - b.atMs);
}

/**
 * Draws a line and a label for each marker, as stairs above the bars. Each later line starts one row lower, so it
 * crosses no label.
 */
function drawMarkers(markers: readonly Marker[], x: TimeScale): readonly string[] {
  return markers.flatMap(({ phase, atMs, evidence }, n) => {
    const at = roundToTenth(x(atMs));
    const top = plotArea.top - (markers.length - n) * labelRowHeight;
    const line = {
      class: phase === 'failure' ? 'broken' : 'phase',
      x1: at,
      x2: at,
      y1: top,
      y2: plotArea.top + plotArea.height,
    };
    return [
      formatElement('line', line, formatElement('title', {}, escapeMarkup(`${phase} ${evidence}`))),
      drawText([at + 3, top + 9], phase, { class: 'small' }),
    ];
  });
}

function drawWritableSpans(
  { spans: all }: DrillMeasurements,
  nodes: readonly string[],
  x: TimeScale,
): readonly string[] {
  const top = plotArea.top + plotArea.height + 26;
  return nodes.flatMap((node, n) => [
    drawText([marginLeft, top + n * nodeRowHeight + 9], node, { class: 'small' }),
    ...all
      .filter((span) => span.node === node)
      .map(({ fromMs, toMs }) =>
        formatElement(
          'rect',
          {
            class: 'writable',
            x: roundToTenth(x(fromMs)),
            y: top + n * nodeRowHeight + 13,
            width: roundToTenth(Math.max(1, x(toMs) - x(fromMs))),
            height: nodeBarHeight,
          },
          formatElement('title', {}, escapeMarkup(`${node} accepted writes`)),
        ),
      ),
  ]);
}

export function drawLegend(): string {
  const area = (kind: string, height: number) =>
    formatElement('rect', { class: kind, y: (14 - height) / 2, width: 14, height });
  const line = (kind: string) => formatElement('line', { class: kind, x1: 7, x2: 7, y2: 14 });
  const entries = [
    [area('writes', 14), 'acknowledged writes per second'],
    [area('gap', 14), 'a second without one'],
    [area('writable', nodeBarHeight), 'this server accepts writes'],
    [line('broken'), 'the drill causes the failure'],
    [line('phase'), 'a phase ends'],
  ] as const;
  const items = entries.map(([shape, label]) =>
    formatElement('li', {}, formatElement('svg', { width: 14, height: 14, 'aria-hidden': 'true' }, shape), label),
  );
  return formatElement('ul', { class: 'legend', 'aria-label': 'Legend' }, ...items);
}

export function drawTimeline(played: DrillMeasurements, nodes: readonly string[]): string {
  const { beganMs, measure } = played;
  const end = Math.max(beganMs + measure.seconds * 1000, played.healthyMs ?? 0);
  const x: TimeScale = (ms) =>
    marginLeft +
    ((Math.min(Math.max(ms, beganMs), end) - beganMs) / Math.max(1, end - beganMs)) *
      (svgWidth - marginLeft - marginRight);
  const height = plotArea.top + plotArea.height + 30 + nodes.length * nodeRowHeight;
  const markers = listMarkers(played);
  const above = (markers.length + 1) * labelRowHeight;
  const label = `writes per second: longest gap ${measure.longestGap.toFixed(1)} s`;
  return formatElement(
    'svg',
    {
      xmlns: 'http://www.w3.org/2000/svg',
      viewBox: [0, -above, svgWidth, above + height].join(' '),
      class: 'timeline',
      role: 'img',
      'aria-label': label,
    },
    drawText([marginLeft - 6, plotArea.top + 10], String(Math.max(0, ...played.perSecond)), {
      class: 'small',
      'text-anchor': 'end',
    }),
    drawText([marginLeft - 6, plotArea.top + plotArea.height], 'writes/s 0', { class: 'small', 'text-anchor': 'end' }),
    ...drawWriteBars(played, x),
    ...drawTimeAxis(played, x),
    ...drawWritableSpans(played, nodes, x),
    ...drawMarkers(markers, x),
  );
}
