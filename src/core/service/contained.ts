/**
 * Wraps `call` so that an exception goes to `failed`. Use it for a client's callbacks that run
 * inside a driver step. An exception in a step stops the node, because the state may be
 * inconsistent, but one failed request says nothing about the state.
 */
export function contained<Arguments extends readonly unknown[]>(
  call: (...values: Arguments) => void,
  failed: (error: unknown) => void,
): (...values: Arguments) => void {
  return (...values) => {
    try {
      call(...values);
    } catch (error) {
      failed(error);
    }
  };
}
