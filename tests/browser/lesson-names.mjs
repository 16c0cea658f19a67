// The built-in scenarios that have a guided lesson.

import { readFileSync, readdirSync } from "node:fs";

const SCENARIOS = new URL("../../static/scenarios/", import.meta.url);

/** @type {(file: string) => boolean} */
const hasLesson = (file) => readFileSync(new URL(file, SCENARIOS), "utf8").includes("[[lesson.steps]]");

export const lessonNames = readdirSync(SCENARIOS).filter(hasLesson).map((file) => file.replace(".toml", ""));
