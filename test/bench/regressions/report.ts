/** Prints the figures of both builds side by side, and collects the findings. */
import { type Intended, intendedDifferences } from "./intended.ts";
import { type Figures, hasFailed, type Margins, type Pair, worseIn } from "./verdict.ts";

const columns: Readonly<Record<string, (figures: Figures) => number | string | undefined>> = {
  Calls: ({ calls }) => calls,
  Failed: ({ failed }) => failed,
  Unfinished: ({ unfinished }) => unfinished,
  "Lost locks": ({ lost }) => lost,
  Connections: ({ connections }) => connections,
  Warnings: ({ warnings }) => warnings,
  "Duration, s": ({ seconds }) => seconds.toFixed(2),
  "Exit, s": ({ exitSeconds }) => exitSeconds?.toFixed(2),
};

export class Report {
  readonly #print: (line: string) => void;
  readonly #findings: string[] = [];
  readonly #unjudged: string[] = [];
  readonly #release: string;
  readonly #intended: readonly Intended[];

  constructor(release: string, print: (line: string) => void, intended = intendedDifferences) {
    this.#intended = intended;
    this.#release = release;
    this.#print = print;
  }

  begin(candidate: string, machine: object): void {
    this.#print(`${JSON.stringify(machine)}\n\nEach cell has ${this.#release} / ${candidate}.\n`);
    this.#line("Program", Object.keys(columns));
  }

  /**
   * Runs the next round only while the candidate has been worse in all so far. Two rounds suffice
   * if it had twice its margin in both.
   */
  async compare(
    name: string,
    margins: Partial<Margins> | undefined,
    rounds: readonly (() => Promise<Pair>)[],
  ): Promise<void> {
    const intended = this.#intendedFor(name);
    const pairs: Pair[] = [];
    const worse = (times = 1) => worseIn(pairs, margins, times, intended);
    for (const round of rounds) {
      const pair = await round().catch((error) => this.notMeasured(name, error));
      if (pair === undefined) return;
      pairs.push(pair);
      this.row(pairs.length === 1 ? name : "  again", pair);
      for (const { measure, atMost, reason } of pairs.length === 1 ? intended : [])
        this.#print(`    intended: ${measure} up to ${atMost}. ${reason}`);
      if (worse().length === 0) return;
      if (pairs.length > 1 && worse(2).length > 0) break;
    }
    this.#find(`${name} is WORSE: ${worse().join(", ")}`);
  }

  /**
   * Runs every round of an overload. Once the release fails too, the machine is saturated, and
   * chance decides which build does better. Returns false if only a higher load can tell.
   */
  async compareOverload(
    name: string,
    margins: Partial<Margins>,
    rounds: readonly (() => Promise<Pair>)[],
  ): Promise<boolean> {
    const pairs: Pair[] = [];
    for (const round of rounds) {
      const pair = await round();
      pairs.push(pair);
      this.row(pairs.length === 1 ? `${name}, new clusters` : "  again", pair);
    }
    const failures = (side: keyof Pair) => pairs.filter((pair) => hasFailed(pair[side])).length;
    if (failures("release") === 0) {
      const worse = worseIn(pairs, margins, 1, this.#intendedFor(name));
      if (worse.length > 0) this.#find(`${name} is WORSE: ${worse.join(", ")}`);
      return worse.length > 0;
    }
    if (failures("candidate") > 0) {
      const counts = `${failures("release")} / ${failures("candidate")} of ${pairs.length} runs`;
      const note = `${name} CANNOT BE JUDGED: the machine is saturated, and the builds failed in ${counts}`;
      this.#unjudged.push(note);
      this.#print(`    ${note}`);
    }
    return true;
  }

  row(name: string, pair: Partial<Pair>): void {
    const sides = [pair.release, pair.candidate];
    const cells = Object.values(columns).map((cell) =>
      sides.map((figures) => (figures && cell(figures)) ?? "-").join(" / "),
    );
    this.#line(name, cells);
    for (const [side, { messages }] of Object.entries(pair)) {
      const kinds = new Map(
        messages.map((message) => [message.replace(/".*?"|\d+/g, ""), message]),
      );
      for (const message of [...kinds.values()].slice(0, 5)) this.#print(`    ${side}: ${message}`);
    }
  }

  notMeasured(name: string, error: unknown): undefined {
    this.#find(`${name} was NOT MEASURED: ${error}`);
  }

  /** Returns the exit code. */
  end(): number {
    const passed = `No ${this.#unjudged.length > 0 ? "other " : ""}program is clearly worse.`;
    this.#print(["", ...this.#unjudged, this.#findings.join("\n") || passed].join("\n"));
    return this.#findings.length > 0 ? 1 : 0;
  }

  #intendedFor(name: string): readonly Intended[] {
    return this.#intended.filter(
      ({ release, programs }) => release === this.#release && programs.includes(name),
    );
  }

  #find(finding: string): void {
    this.#findings.push(finding);
    this.#print(`    ${finding}`);
  }

  #line(name: string, cells: readonly string[]): void {
    this.#print(name.padEnd(35) + cells.map((cell) => cell.padStart(14)).join(""));
  }
}
