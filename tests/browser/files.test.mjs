// What one stands at goes out as files, and a scenario comes in from one.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { share } from "./sharing.mjs";
import { setUp } from "./harness.mjs";
import { clock, clockPasses, componentIs, notice, press, standAt } from "./gestures.mjs";

const stage = await setUp();

/** Presses a button of the share dialog and reads the file that the browser gets. */
async function saved(page, name) {
  // Chromium silently drops the 11th download within a second.
  await page.waitForTimeout(110);
  const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name, exact: true }).click()]);
  return { name: download.suggestedFilename(), bytes: await readFile(await download.path()) };
}

test("the moment is saved as pictures, as a scenario, and as a report", async (t) => {
  const page = await stage.open(t);
  await standAt(page, 2);
  await share(page, "Files");
  assert.match((await saved(page, "SVG")).name, /-both\.svg$/, "the state view is open, so it is included");
  await page.locator("#save-view").selectOption("Canvas");
  const svg = await saved(page, "SVG");
  assert.match(svg.name, /^chat-.*s\.svg$/);
  assert.match(svg.bytes.toString(), /^<svg[^]*<title>[^]*gateway-1[^]*<\/svg>\n$/);
  const size = (png) => [png.bytes.readUInt32BE(16), png.bytes.readUInt32BE(20)];
  const png = await saved(page, "PNG");
  assert.equal(png.bytes.subarray(1, 4).toString(), "PNG");
  assert.deepEqual(size(png), [1920, 1200]);
  for (const [view, end] of Object.entries({ "Space–time": "-space-time", Trace: "-trace", Charts: "-charts" })) {
    await page.locator("#save-view").selectOption(view);
    const drawn = await saved(page, "PNG");
    assert(drawn.name.endsWith(`${end}.png`), drawn.name);
    assert.deepEqual(size(drawn), [2400, 1440]);
    assert.match((await saved(page, "SVG")).bytes.toString(), /<text /);
  }
  const scenario = await saved(page, "Scenario, JSON");
  assert.equal(scenario.name, "chat.json");
  assert.equal(JSON.parse(scenario.bytes.toString()).name, "chat");
  const report = await saved(page, "Report, Markdown");
  assert.match(report.bytes.toString(), /## Properties[^]*holds so far/);
  assert.ok(report.bytes.toString().includes(`${stage.host.url}/`), "its links lead to this page");
});

test("a scenario is opened from a file, and what is wrong with one is said", async (t) => {
  const page = await stage.open(t);
  await standAt(page, 1);
  await share(page, "Files");
  const json = JSON.parse((await saved(page, "Scenario, JSON")).bytes.toString());
  const file = (text) => ({ name: "mine.json", mimeType: "application/json", buffer: Buffer.from(text) });
  await page.locator("#open-file").setInputFiles(file(JSON.stringify({ ...json, groups: [{ name: "x", kind: "toaster" }] })));
  await notice(page, "toaster");
  await page.locator("#open-file").setInputFiles(file(JSON.stringify({ ...json, name: "mine", title: "Mine own chat" })));
  await page.locator(".dialog").waitFor({ state: "detached" });
  assert.equal(await page.locator("#scenario").innerText(), "Mine own chat");
});

test("a history from elsewhere opens where it cannot have been right, and is left as it was", async (t) => {
  const page = await stage.open(t);
  await share(page, "Files");
  // Whoever reads last sees what had been overwritten before they asked.
  const history = ["write 0 0 4 1", "write 1 5 9 2", "read 2 10 12 1"].flatMap((operation) => {
    const [f, process, from, to, value] = operation.split(" ");
    const op = (type, at, value) => `{:process ${process} :type :${type} :f :${f} :time ${at}00000000 :value ${value}}`;
    return [op("invoke", from, f === "read" ? "nil" : value), op("ok", to, value)];
  });
  const buffer = Buffer.from(history.join("\n"));
  await page.locator("#open-file").setInputFiles({ name: "history.edn", mimeType: "", buffer });
  await page.locator(".dialog").waitFor({ state: "detached" });
  await notice(page, "is not linearizable: only 2 was possible");
  assert.equal(await clock(page), 1.2);
  await page.getByRole("group", { name: "Space–time" }).waitFor();
  await press(page, "client-2", "k");
  await notice(page, "This is a recording");
  await componentIs(page, "client-2", "up");
});

/** What a film is, as the browser plays it: its size, and a number a picture that tells it from others. */
const pictures = (page, type, bytes) =>
  page.evaluate(
    async ([type, base64]) => {
      const data = Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0));
      const canvas = new OffscreenCanvas(64, 40);
      const cx = canvas.getContext("2d", { willReadFrequently: true });
      const sum = (picture) => {
        cx.drawImage(picture, 0, 0, 64, 40);
        return cx.getImageData(0, 0, 64, 40).data.reduce((sum, part) => (sum * 31 + part) % 1e9, 0);
      };
      if (type === "image/gif") {
        const decoder = new ImageDecoder({ data, type });
        await Promise.all([decoder.tracks.ready, decoder.completed]);
        const sums = [];
        for (let frameIndex = 0; frameIndex < decoder.tracks.selectedTrack.frameCount; frameIndex++) {
          const { image } = await decoder.decode({ frameIndex });
          sums.push(sum(image));
          image.close();
        }
        return { sums };
      }
      const video = document.createElement("video");
      video.muted = true;
      const seen = (event) => new Promise((resolve, reject) => ((video[`on${event}`] = resolve), (video.onerror = () => reject(video.error))));
      const loaded = seen("loadeddata");
      video.src = URL.createObjectURL(new Blob([data], { type }));
      await loaded;
      const sums = [];
      for (const at of [0.1, video.duration / 2, video.duration - 0.1]) {
        const there = seen("seeked");
        video.currentTime = at;
        await there;
        sums.push(sum(video));
      }
      return { sums, duration: video.duration, size: [video.videoWidth, video.videoHeight] };
    },
    [type, bytes.toString("base64")],
  );

test("a stretch is saved as a film, picture by picture, while the page goes on", async (t) => {
  const page = await stage.open(t, "#1~chat.kill~sender-1~2s.at~2s.speed~1.end", { width: 760, height: 560 });
  await standAt(page, 2);
  await share(page, "Slides");
  await page.locator("#film-view").selectOption("Canvas");
  await page.locator("#film-from").fill("1.8");
  await page.locator("#film-to").fill("2.3");
  const gif = await saved(page, "Download GIF");
  assert.match(gif.name, /^chat-.*\.gif$/);
  assert.equal(gif.bytes.subarray(0, 6).toString(), "GIF89a");
  const { sums } = await pictures(page, "image/gif", gif.bytes);
  assert.equal(sums.length, 11, "half a second at twenty a second, both ends");
  assert.equal(new Set(sums).size, 11, "no two are the same");

  const webm = await saved(page, "Download WebM");
  const played = await pictures(page, "video/webm", webm.bytes);
  assert(Math.abs(played.duration - 16 / 30) < 0.01, `${played.duration} s`);
  assert.equal(new Set(played.sums).size, 3);
  assert.deepEqual(played.size, [1280, 720]);

  // One that would take long is stopped, and what is wrong with a stretch is said.
  await page.locator("#film-to").fill("90");
  await page.getByRole("button", { name: "Download GIF" }).click();
  const going = page.getByRole("region", { name: "Animation export" }).filter({ hasText: /frame \d+ of \d+, about/ });
  await going.waitFor();
  await page.keyboard.press("Escape");
  await page.locator(".dialog").waitFor({ state: "detached" });
  await page.keyboard.press("Space");
  await clockPasses(page, 2.2);
  await going.getByRole("button", { name: "Stop" }).click();
  await going.waitFor({ state: "detached" });
  await share(page, "Slides");
  await page.locator("#film-from").fill("2");
  await page.locator("#film-to").fill("1");
  await page.getByRole("button", { name: "Download GIF" }).click();
  await notice(page, "must end after its start");
});

test("a history can be checked again with another initial value", async (t) => {
  const page = await stage.open(t);
  await share(page, "Files");
  await page.locator("#open-file").setInputFiles(new URL("../fixtures/inputs/starts-at-zero.txt", import.meta.url).pathname);
  await notice(page, "The initial value is assumed to be null");
  await page.getByLabel("Initial value").fill("0");
  await page.getByRole("button", { name: "Check again" }).click();
  await page.locator(".verdict.well").waitFor();
});
