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

const isReportDue = (seconds: number): boolean => [20, 60, 120].includes(seconds) || seconds % 300 === 0;

/** A terminal gets one line that changes. A file or a pipe gets a line after a long silence. */
export function createActivity({ err, showLiveLine }: ActivityOutput): Activity {
  let timer: NodeJS.Timeout | undefined;
  let [doing, seconds] = ['', 0];
  const draw = (): void => showLiveLine?.(`      ${seconds} s: ${doing}`);
  const tick = (): void => {
    seconds += 1;
    draw();
    if (showLiveLine === undefined && isReportDue(seconds)) err(`      ${doing}: running for ${seconds} s\n`);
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
      [timer, seconds] = [undefined, 0];
    },
  };
}
