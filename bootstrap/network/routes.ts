// The files that add a node's static routes.
import { formatUnit, startAtBoot } from '../../lib/host/system-files/unit-text.ts';
import { routesScriptPath, routesUnitPath } from '../../region/inventory/paths.ts';
import type { Node } from '../../region/file/schema.ts';
import { buildWantedFile, writtenByBootstrap, type WantedFile } from '../engine/wanted-file.ts';

/**
 * Returns the script and the systemd unit that add a node's static routes at each boot. Unlike network configuration
 * files, such a unit works with every distribution. systemd-networkd can be told to keep the routes of the protocol
 * `static`. NetworkManager and a link that goes down remove any route, so the unit adds them again and again.
 */
export function listRouteFiles({ name, routes }: Node): WantedFile[] {
  if (routes.length === 0) return [];
  const all = routes.map(
    ({ to, via, device }) =>
      `ip route replace ${to} via ${via}${device === undefined ? '' : ` dev ${device}`} proto static\n`,
  );
  const script = `#!/bin/sh\n${writtenByBootstrap}set -eu\n${all.join('')}`;
  return [
    { path: routesScriptPath, content: script, mode: '0755', description: `the routes of ${name}` },
    {
      path: routesUnitPath,
      content: writtenByBootstrap + routesUnitText,
      description: 'the systemd unit of the routes',
    },
  ].map(buildWantedFile);
}

const routesUnitText = formatUnit({
  Unit: {
    Description: "Routes of the region's node, for example to its WAL archive",
    After: 'network-online.target',
    Wants: 'network-online.target',
    Before: 'remote-fs-pre.target pacemaker.service',
  },
  Service: {
    ExecStartPre: [routesScriptPath],
    ExecStart: ['/bin/sh', '-c', `while sleep 3; do ${routesScriptPath}; done`],
    Restart: 'on-failure',
    RestartSec: 3,
  },
  Install: startAtBoot,
});
