// Adding a node to a running system.

import assert from "node:assert/strict";
import { test } from "node:test";
import { useTool } from "./frame.mjs";
import { component } from "./gestures.mjs";
import { setUp } from "./harness.mjs";

const stage = await setUp();

test("Add says why a group cannot grow, and still adds to one that can", async (t) => {
  const page = await stage.open(t, "#1~pbft.at~1s.end", { width: 1440, height: 900 });
  const members = page.getByRole("menuitem", { name: "(new member)" });
  await useTool(page, "experiment", "#add");
  // Playwright does not otherwise click an entry that is marked as disabled.
  await members.filter({ hasText: "replica" }).click({ force: true });
  await page.locator(".notices").getByText("The replicas of PBFT are fixed when the group starts.").waitFor();
  assert.equal(await component(page, "replica-5").count(), 0);

  await useTool(page, "experiment", "#add");
  await members.filter({ hasText: "client" }).click();
  await component(page, "client-4").waitFor({ state: "attached" });
});
