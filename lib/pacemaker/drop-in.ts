// What Pacemaker's systemd unit needs because PostgreSQL runs inside it, and because a node can boot faster than its
// fence device answers.
import { formatUnit } from '../host/system-files/unit-text.ts';

export const pacemakerDropInPath = '/etc/systemd/system/pacemaker.service.d/cfha-postgresql.conf';

// A node that has joined before its fencing has ended hears of that fencing, and Pacemaker then exits with 100, for
// good. Commits may wait for such a member. A node that has not booted just now was not switched off, and stays out.
const restartScript =
  '[ "$EXIT_STATUS" = 100 ] && [ "$(ps -o etimes= -p 1)" -lt 900 ] && mkdir /run/cfha-pacemaker-restarted && systemctl start --no-block pacemaker.service; true';

export const pacemakerDropInText = formatUnit({
  comment: 'Written by cfha.',
  Service: [
    '# A backend of PostgreSQL that runs out of memory must not stop Pacemaker.',
    { OOMPolicy: 'continue' },
    '# Start once more if a slow fence device confirms the reboot only after this node has joined.',
    { ExecStopPost: ['/bin/sh', '-c', restartScript] },
  ],
});
