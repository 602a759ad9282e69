import { hostEnvironment } from "../environment.ts";
import { anything, checked, object, read } from "./arguments.ts";

/**
 * For a call that belongs to no client and has the one option `name`. Returns a function that warns
 * once of each misspelled option.
 */
export function optionWarnings(method: string, name: string): (options: unknown) => void {
  const signature = read({ options: object({ [name]: anything }) });
  return checked(method, signature, hostEnvironment.warn, () => {});
}
