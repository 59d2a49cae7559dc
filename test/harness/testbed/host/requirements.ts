// What the testbed needs of this machine, installed with apt as far as it is missing.
import { installPackages } from '../../suite/debian-packages.ts';
import { Refusal } from '../refusal.ts';

const needs: Readonly<Record<string, string>> = {
  mmdebstrap: '/usr/bin/mmdebstrap',
  'systemd-container': '/usr/bin/systemd-nspawn',
  iproute2: '/bin/ip',
  'openssh-client': '/usr/bin/ssh',
  openssl: '/usr/bin/openssl',
  'util-linux': '/usr/bin/nsenter',
  mount: '/bin/mount',
  'debian-archive-keyring': '/usr/share/keyrings/debian-archive-keyring.gpg',
};

/** Installs what is missing. */
export function ensureRequirements(): void {
  if (process.getuid?.() !== 0) throw new Refusal('the testbed needs root: sudo scripts/testbed …');
  installPackages(needs);
}
