// Selects the advice of a status among the remedies of its problems. Pure.

/** A remedy reaches other nodes and other releases only as text. So these words mark its kind. */
export const marks = {
  wait: 'wait: ',
  besides: '. Besides: ',
  lasting: 'if this stays: ',
  standstill: ' stands still for ',
};

export function isWaitAdvice(todo: string): boolean {
  return todo.startsWith(marks.wait);
}

/** Returns a remedy for a state that usually ends by itself. */
export const adviseIfLasting = (remedy: string): string => marks.lasting + remedy;

/** Adds to the advice to wait what the administrator can do meanwhile. */
export const addAction = (wait: string, action: string): string =>
  wait + (wait.includes(marks.besides) ? '; ' : marks.besides) + action;

const isDue = (todo: string): boolean =>
  !isWaitAdvice(todo) && !todo.startsWith(marks.lasting) && !todo.includes(marks.standstill);

/** Returns the first remedy; undefined if there is none. If that is to wait, the first remedy that needs an action follows it. */
export function selectAdvice(remedies: readonly string[]): string | undefined {
  const [first, ...more] = remedies.filter((todo) => todo !== '');
  if (first === undefined || !isWaitAdvice(first)) return first;
  const action = more.find(isDue);
  return action === undefined ? first : addAction(first, action);
}
