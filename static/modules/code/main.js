// The entry of workspace.js in the bundle, which src/ui/components/code.rs loads for a scenario with code.

import { element } from "./dom.js";
import { hasUnsavedCode } from "./drafts.js";
import { droppedFiles, isSourceName } from "./import.js";
import { Workspace } from "./workspace.js";

/* global WORKSPACE_STYLES -- tools/build/workspace-files.mjs supplies the text of workspace.css */
document.head.append(element("style", {}, WORKSPACE_STYLES));

/** @type {Workspace | undefined} It outlives its host, so that the undo history survives a visit to another screen. */
let workspace;
/** @type {import("./model").Assignment} */
let assignment;
/** @type {(command: string, argument: string) => void} The wasm frees it when the host leaves the page. */
let handleCommand;

const visibleWorkspace = () => (workspace?.element.isConnected ? workspace : undefined);

window.faultlineWorkspace = {
  show(host, onCommand, assignmentJson, modelJson) {
    const model = JSON.parse(modelJson);
    handleCommand = onCommand;
    if (assignmentJson) {
      assignment = JSON.parse(assignmentJson);
      // A document omits a field that has its default.
      for (const code of [assignment.code, assignment.starter]) if (code) code.main ??= "main.js";
    }
    if (!workspace?.follow(assignment)) {
      workspace?.files.destroy();
      const created = new Workspace(assignment, model, (command, argument = "") => {
        if (visibleWorkspace() === created) handleCommand(command, argument);
      });
      workspace = created;
    }
    if (workspace.element.parentNode !== host) host.replaceChildren(workspace.element);
    workspace.update(model);
  },
};

addEventListener("keydown", (event) => {
  const visible = visibleWorkspace();
  if (!visible || event.key !== "Enter" || !(event.ctrlKey || event.metaKey) || document.querySelector(".dialog")) return;
  event.preventDefault();
  if (event.shiftKey) visible.runToEnd();
  else visible.run();
});

/**
 * Takes code that is dropped anywhere, and any file that is dropped on the code. The page opens other files as scenarios.
 * @param {DragEvent} event
 */
function onDrop(event) {
  const [visible, transfer] = [visibleWorkspace(), event.dataTransfer];
  if (!visible || !transfer?.types.includes("Files")) return;
  const isOnCode = event.target instanceof Element && event.target.closest(".code-pane");
  const hasFolder = [...transfer.items].some((item) => item.webkitGetAsEntry()?.isDirectory);
  if (!isOnCode && !hasFolder && ![...transfer.files].some(({ name }) => isSourceName(name))) return;
  event.preventDefault();
  event.stopImmediatePropagation();
  visible.files.import(droppedFiles(transfer));
}

addEventListener("drop", onDrop, { capture: true });
addEventListener("beforeunload", (event) => hasUnsavedCode() && event.preventDefault());
