// SPDX-License-Identifier: Apache-2.0
// Modal dialogs. A dialog is outside the page, so a live update cannot change what it acts on.
import { hasEdits } from "./unsaved.js";
import { h, render } from "./vendor/preact.js";

/** @param {string} label @param {(close: () => void) => View} view */
export function openDialog(label, view) {
  const dialog = document.createElement("dialog");
  const close = () => dialog.close();
  dialog.setAttribute("aria-label", label);
  document.body.prepend(dialog);
  const root = render(h("div", null, view(close)), dialog);
  addEventListener("popstate", close);
  dialog.onmousedown = ({ target }) => void (target === dialog && !hasEdits(dialog) && close());
  dialog.onclose = () => {
    removeEventListener("popstate", close);
    render(null, dialog, root);
    dialog.remove();
  };
  dialog.showModal();
}
