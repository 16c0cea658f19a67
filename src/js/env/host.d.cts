// The whole interface between an engine and the environment. Programs have no access to this object.

interface Host {
  // The engine provides these.

  /** The program as JSON: `[MAIN, [PATH, TEXT], …]`. It is set before the first turn. */
  sources: string;
  /** Returns the text of a file in this folder. */
  read(file: string): string;
  /** Runs a script and returns its value, or an ES module and returns a promise. */
  evaluate(source: string, file: string, isModule: boolean): any;
  /** Runs promise jobs until none is left. */
  runJobs(): void;
  math(index: number, x: number, y: number): number;
  /** Counts work that the engine does not count itself, in units of 10,000 steps. */
  charge(polls: number): void;
  /** Ends the last turn with this result. */
  halt(result: string): never;
  /** Serves as `Error.prepareStackTrace`. It returns `sites`, and stores those of the first throw of a non-error. */
  onError?(error: unknown, sites: NodeJS.CallSite[]): NodeJS.CallSite[];
  thrown: unknown;
  sites: NodeJS.CallSite[];

  // The environment adds these.

  /** Takes a turn, in the text format of turn.rs. */
  turn(input: string): string;
  /** Ends the process because of an internal error of QuickJS, which JavaScript cannot catch. */
  fail(error: unknown): never;
  resolveImport(base: string, specifier: string): string;
  loadImport(name: string): string;
  trackRejection(promise: Promise<unknown>, reason: unknown, isHandled: boolean): void;
  /** Returns the innermost `FILE:LINE` of the program, by default in the current stack. */
  locate(sites?: NodeJS.CallSite[]): string;
  /** Does nothing, which takes one step. */
  step(): void;
}

declare const host: Host;
export = host;
