// What the wasm and the workspace exchange. See src/player/panels/workspace.rs and src/ui/components/code.rs.

export interface Code {
  /** The path of the entry file. */
  main: string;
  files: Record<string, string>;
}

/** What changes only with the document. */
export interface Assignment {
  name: string;
  summary: string;
  /** The code that is running. */
  code: Code;
  /** The code of the built-in scenario with this name. */
  starter?: Code;
  exercise?: { task: string; hints?: string[]; continues?: string };
  next?: [name: string, title: string];
  /** Whether the scenario was opened at its start, as opposed to at a shared moment. */
  isUntouched: boolean;
}

export interface Row<Kind = string> {
  kind: Kind;
  label: string;
  text: string;
  /** In seconds. */
  time: string;
  /** A place in the running code. Lines count from 1. */
  file: string | null;
  line: number;
}

/** The state at the cursor. */
export interface Model {
  goals: Row<"holds" | "violated" | "pending" | "unknown" | "unused">[];
  figures: Row[];
  /** The label is the node. */
  console: Row<"log" | "error" | "fault">[];
  error: Row | null;
  selection: Row<"node" | "message"> | null;
  /** The branch's first violation, which may be after the cursor. It has a label if the check found it. */
  failure: Row | null;
  evidence: Row<"message" | "lost">[];
  /** "solved" is a pass on an unchanged built-in exercise. */
  check: Row<"idle" | "running" | "shrinking" | "passed" | "solved" | "inconclusive">;
  passed: number;
  seeds: number;
  /** The seed, if it or the faults are not the scenario's own. */
  variant: string | null;
  isOver: boolean;
  canCompare: boolean;
}

export type Command = "run" | "check" | "cancel" | "skip" | "restore" | "evidence" | "follow" | "focus" | "compare" | "deselect" | "open";
export type Send = (command: Command, argument?: string) => void;
