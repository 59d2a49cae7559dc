// Redraws a whole terminal in place, on the terminal's alternate screen.
// https://invisible-island.net/xterm/ctlseqs/ctlseqs.html
import { cleanLine } from './foreign-text.ts';

export type Screen = {
  readonly size: () => { readonly columns: number; readonly rows: number };
  /** Replaces the content. Lines that are wider than the terminal are truncated. */
  readonly draw: (lines: readonly string[]) => void;
  readonly onKey: (key: string, react: () => void) => void;
  /** Resolves when an administrator presses `q` or Ctrl-C. */
  readonly quit: Promise<void>;
  /** Returns to the content that the terminal had before. */
  readonly close: () => void;
};

const controlSequencePrefix = '\u001b[';
const enterScreen = `${controlSequencePrefix}?1049h${controlSequencePrefix}?25l`;
/** In raw mode, Ctrl-C and Ctrl-D arrive as characters. */
const quitKeys = ['q', 'Q', '\u0003', '\u0004'];
const leaveScreen = `${controlSequencePrefix}?25h${controlSequencePrefix}?1049l`;

/**
 * Switches to the alternate screen; undefined unless input and output are a terminal. The screen closes when the
 * process exits.
 */
export function openScreen(): Screen | undefined {
  const { stdin, stdout } = process;
  if (!stdin.isTTY || !stdout.isTTY) return undefined;
  const state = { isOpen: true };
  const close = (): void => {
    if (!state.isOpen) return;
    state.isOpen = false;
    stdin.setRawMode(false);
    stdin.pause();
    stdout.write(leaveScreen);
  };
  const size = () => ({ columns: stdout.columns, rows: stdout.rows });
  process.once('exit', close);
  stdout.write(enterScreen);
  stdin.setRawMode(true);
  return {
    size,
    close,
    draw: (lines) => {
      if (!state.isOpen) return;
      const { columns, rows } = size();
      const shown = lines.slice(0, rows).map((line) => `${cleanLine(line, columns)}${controlSequencePrefix}K`);
      stdout.write(`${controlSequencePrefix}H${shown.join('\r\n')}${controlSequencePrefix}J`);
    },
    onKey: (key, react) => void stdin.on('data', (keys: Buffer) => keys.includes(key) && react()),
    quit: new Promise((resolve) => {
      stdin.on('data', (keys: Buffer) => {
        if (quitKeys.some((key) => keys.includes(key))) resolve();
      });
      stdin.resume();
    }),
  };
}

/**
 * Returns a function that replaces the terminal's last line; undefined without a terminal. The cursor stays at the
 * start of that line, so any other output overwrites it.
 */
export function openLiveLine(): ((text: string) => void) | undefined {
  const { stderr } = process;
  if (!stderr.isTTY || process.env['TERM'] === 'dumb') return undefined;
  return (text) => void stderr.write(`\r${cleanLine(text, (stderr.columns || 80) - 1)}${controlSequencePrefix}K\r`);
}
