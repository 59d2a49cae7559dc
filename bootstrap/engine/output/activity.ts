// Shows what a run is doing between two of its lines, so that an administrator can tell work from a hang.

export type ActivityOutput = Readonly<{
  err: (text: string) => void;
  /** Replaces the terminal's last line; undefined without a terminal. */
  showLiveLine?: ((text: string) => void) | undefined;
}>;

export type Activity = Readonly<{
  show: (text: string) => void;
  /** Call this before any other output. */
  end: () => void;
}>;

/** Only the first report of a run comes early, so that slow machines do not fill the output. */
const isReportDue = (seconds: number, isFirst: boolean): boolean =>
  (isFirst && seconds === 20) || [60, 120].includes(seconds) || seconds % 300 === 0;

/** A terminal gets one line that changes. A file or a pipe gets a line after a long silence. */
export function createActivity({ err, showLiveLine }: ActivityOutput): Activity {
  let timer: NodeJS.Timeout | undefined;
  let doing = '';
  let seconds = 0;
  let isFirst = true;
  const draw = (): void => showLiveLine?.(`      ${seconds} s: ${doing}`);
  const tick = (): void => {
    seconds += 1;
    draw();
    if (showLiveLine !== undefined || !isReportDue(seconds, isFirst)) return;
    err(`      ${doing}: running for ${seconds} s\n`);
    isFirst = false;
  };
  return {
    show: (text) => {
      doing = text;
      timer ??= setInterval(tick, 1000).unref();
      draw();
    },
    end: () => {
      if (timer !== undefined) showLiveLine?.('');
      clearInterval(timer);
      timer = undefined;
      seconds = 0;
    },
  };
}
