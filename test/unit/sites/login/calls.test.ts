import { describe, expect, it } from '@jest/globals';
import { formatCommandLine } from '../../../../lib/host/processes/shell.ts';
import { parseSiteCall, siteCallArgv, type SiteCall } from '../../../../sites/login/calls.ts';

const about = JSON.stringify({ systemId: '7', bytes: 1, sha256: 'a'.repeat(64) });
const calls: readonly SiteCall[] = [
  ['status', '--json'],
  ['hand-over'],
  ['take-back'],
  ['rejoin', '--yes'],
  ['migrate-step', '--step', 'install'],
  ['receive-backup', '--bytes', '4096'],
  ['receive-backup', '--about', about],
];
const env = 'env PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C';

describe('the forced command of a site', () => {
  it.each(['root', 'deploy'])('permits each call of the user %s', (user) => {
    expect(calls.map((call) => parseSiteCall(formatCommandLine(siteCallArgv(user, call))))).toEqual(calls);
  });

  it.each([
    `${env} cfha`,
    `sudo -n ${env} cfha`,
    `${env} CFHA_OWN_STATUS=1 cfha`,
    `sudo -n ${env} CFHA_OWN_STATUS=1 cfha`,
    `${env} sh -c 'exec sudo -n "$(command -v "$0" || echo "$0")" "$@"' cfha`,
  ])('understands a released version that sends %s', (start) => {
    expect(parseSiteCall(`${start} global status --json`)).toEqual(['status', '--json']);
  });

  it.each([
    '',
    'id',
    `${env} NAME=value cfha global hand-over`,
    `${env} cfha global remove --yes`,
    `${env} cfha global hand-over; id`,
    `${env} cfha global rejoin --yes --config /srv/other.yaml`,
    `${env} cfha global migrate-step --step other`,
    `${env} cfha global receive-backup --bytes 1\nid`,
    `${env} cfha global receive-backup --bytes -1`,
    `${env} cfha global receive-backup --about '{}'`,
    `${env} cfha global receive-backup --about '${about}' --config 'a'`,
  ])('refuses %j', (line) => expect(parseSiteCall(line)).toBeUndefined());
});
