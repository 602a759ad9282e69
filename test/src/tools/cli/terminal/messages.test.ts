import { expect, onTestFinished, test, vi } from "vitest";
import { CommandError } from "../../../../../src/tools/cli/terminal/command-error.ts";
import { say } from "../../../../../src/tools/cli/terminal/messages.ts";
import { wrapMessage } from "../../../../../src/tools/cli/terminal/text.ts";

test.each([
  ["exactly twenty wide."],
  ["a message that is", "  too long for just", "  a line"],
  ["to see it, use", "  `keyhold lock show a b`", "  now"],
  ["other ports", "  (make run A=1 DATA=b)"],
  ["It failed. To try", "  it:", "  keyhold del 'a  `b' --if-revision 7"],
  ["it is open; run", "  chmod o-rwx /var/lib/a"],
  ["it runs on if", "  keyhold is killed", "  at once"],
  ["see `echo a: keyhold get a` first"],
  ["  an indented line that is too long"],
  ["keyhold del a --if-revision 7"],
])("a message wraps at words, and keeps its commands whole: %s", (first, ...rest) => {
  const text = [first, ...rest.map((line) => line.trimStart())].join(" ");
  expect(wrapMessage(text, 20)).toEqual([first, ...rest]);
});

test.each([
  [{ isTTY: true, columns: 16 }, ["one two three\n  four\\n", "keyhold: one\n  two three"]],
  [{ isTTY: true, columns: 0 }, ["one two three four\\n", "keyhold: one two three"]],
  [{ isTTY: false, columns: 16 }, ["one two three four\\n", "keyhold: one two three"]],
])("only a terminal with a size gets wrapped messages: %j", (stream, expected) => {
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(process, "stderr", "get").mockReturnValue({ ...stream, hasColors: () => false });
  const written = vi.spyOn(console, "error").mockImplementation(() => {});
  say("one two three four\n");
  new CommandError("usage", "one two three").print();
  expect(written.mock.calls.flat()).toEqual(expected);
});
