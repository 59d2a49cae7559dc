// The recorded region, with changes to its fencing.
import { parseRegionView, type View } from '../../../../../lib/pacemaker/cib/region-view.ts';
import { recorded } from '../../../verify/pretend-nodes.ts';
import type { AttributeWrite } from '../../../../../lib/pacemaker/attributes.ts';

export type Edit = (cib: string) => string;

export const editCib = (...edits: readonly Edit[]): string => edits.reduce((cib, edit) => edit(cib), recorded);

export const readView = (...edits: readonly Edit[]): View =>
  parseRegionView({ code: 0, stdout: editCib(...edits), stderr: '' }, undefined, Date.parse('2026-01-01'));

export const into =
  (section: string, xml: string): Edit =>
  (cib) =>
    cib.replace(`</${section}>`, `${xml}$&`);
export const intoDevice =
  (xml: string): Edit =>
  (cib) =>
    cib.replace(/<primitive [^>]*class="stonith"[^>]*>/, `$&${xml}`);
export const role = (value: string, rule = ''): string =>
  `<meta_attributes id="m">${rule}<nvpair id="r" name="target-role" value="${value}"/></meta_attributes>`;
export const location = (attributes: string, inner = ''): Edit =>
  into('constraints', `<rsc_location id="ban" ${attributes}>${inner}</rsc_location>`);
export const property = (name: string, value: string): Edit =>
  into('cluster_property_set', `<nvpair id="p" name="${name}" value="${value}"/>`);
export const levels = (...all: readonly string[]): Edit =>
  into(
    'configuration',
    `<fencing-topology>${all.map((devices, n) => `<fencing-level id="l${n}" target-pattern="db[[:digit:]]" index="${n + 1}" devices="${devices}"/>`).join('')}</fencing-topology>`,
  );

export function replaceDevices(
  ...devices: readonly Readonly<{ id: string; agent: string } & Record<string, string>>[]
): Edit {
  const primitives = devices.map(({ id, agent, ...options }) => {
    const pairs = Object.entries(options).map(
      ([name, value]) => `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>`,
    );
    return `<primitive id="${id}" class="stonith" type="${agent}"><instance_attributes id="${id}-all">${pairs.join('')}</instance_attributes></primitive>`;
  });
  return (cib) => cib.replace(/<primitive [^>]*class="stonith"[^]*?<\/primitive>/, primitives.join(''));
}

/** Adds a permanent attribute of a node. */
export const nodeAttribute =
  ({ node, name, value = '' }: AttributeWrite): Edit =>
  (cib) =>
    cib
      .replace(new RegExp(`(<node [^>]*uname="${node}"(?:(?!</node>)[^])*?)<nvpair [^>]*name="${name}"[^>]*>`), '$1')
      .replace(
        new RegExp(`<node [^>]*uname="${node}"[^]*?<instance_attributes[^>]*>`),
        `$&<nvpair id="${node}-${name}" name="${name}" value="${value}"/>`,
      );
