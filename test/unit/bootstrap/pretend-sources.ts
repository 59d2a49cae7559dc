// The commands that bring `postgres.source` into the new instance, on simulated hosts. Each returns why it fails.
type Effect = (call: Readonly<{ host: Readonly<{ unfinished: boolean }>; sent: string }>) => string | undefined;

const succeeds: Effect = () => undefined;
const needsNewServer: Effect = ({ host }) => (host.unfinished ? undefined : 'no server');
const needsSource: Effect = ({ host, sent }) => (host.unfinished && sent === 'source-secret\n' ? undefined : 'no');

export const sourceEffects = {
  'restore-dump-file': needsNewServer,
  'analyze-copy': needsNewServer,
  'dump-preload': needsSource,
  'dump-roles': needsSource,
  'dump-databases': needsSource,
  'dump-compare': needsSource,
  'carry-settings': succeeds,
  'complete-tar': needsNewServer,
  'ensure-superuser': succeeds,
  recover: needsNewServer,
  'compare-copy': needsNewServer,
  'discard-tablespaces': succeeds,
  'attach-tablespaces': needsNewServer,
  'check-upgrade': succeeds,
  'upgrade-copy': needsNewServer,
  'unpack-upgrade': needsNewServer,
} as const;
