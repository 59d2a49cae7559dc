// The commands that bring `postgres.source` into the new instance, on simulated hosts. Each returns why it fails.
type Effect = (call: Readonly<{ host: { unfinished: boolean }; sent: string }>) => string | undefined;

const succeeds: Effect = () => undefined;
const needsNewServer: Effect = ({ host }) => (host.unfinished ? undefined : 'no server');
const fills: Effect = ({ host }) => (host.unfinished ? 'directory is not empty' : void (host.unfinished = true));
const withPassword =
  (effect: Effect): Effect =>
  (call) =>
    call.sent.includes('"password":"source-secret"') ? effect(call) : 'wrong password';
const needsSource = withPassword(needsNewServer);

export const sourceEffects = {
  'restore-dump-file': needsNewServer,
  'analyze-copy': needsNewServer,
  'dump-settings': needsSource,
  'upgrade-settings': needsNewServer,
  'save-old-access': succeeds,
  'join-access': succeeds,
  'require-same': succeeds,
  'settle-collations': succeeds,
  'settle-copy': succeeds,
  'retire-directory': succeeds,
  'dump-roles': needsSource,
  'dump-databases': needsSource,
  'dump-compare': needsSource,
  'carry-settings': succeeds,
  'complete-tar': needsNewServer,
  'ensure-superuser': succeeds,
  'unpack-tar': fills,
  'clone-source': withPassword(fills),
  'recover-copy': needsNewServer,
  'compare-copy': needsNewServer,
  'discard-tablespaces': succeeds,
  'attach-tablespaces': needsNewServer,
  'check-upgrade': succeeds,
  'upgrade-copy': needsNewServer,
  'unpack-upgrade': needsNewServer,
} as const;
