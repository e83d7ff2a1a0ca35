// SPDX-License-Identifier: Apache-2.0
// Detects edits in forms, and asks for confirmation before the user leaves a page that has some.
import { navigate } from "./widgets.js";

/** @typedef {HTMLInputElement | HTMLTextAreaElement} Field */

/** @param {Element} parent @returns {Field[]} */
export const fieldsOf = (parent) =>
  [...parent.querySelectorAll("input"), ...parent.querySelectorAll("textarea")].filter(
    (f) => f.name,
  );

/** A textarea normalizes line breaks, and an input removes them. @param {Field} field */
function isEdited(field) {
  if (field instanceof HTMLTextAreaElement)
    return field.value !== field.defaultValue.replace(/\r\n?/g, "\n");
  return (
    field.checked !== field.defaultChecked ||
    field.value !== field.defaultValue.replace(/[\r\n]/g, "")
  );
}

/** Returns a field's text with the line breaks of its original value. @param {Field} field */
export function exactValue(field) {
  const { value, defaultValue } = field;
  if (!isEdited(field)) return defaultValue;
  const usesCrlf = defaultValue.match(/\r?\n/g)?.every((end) => end === "\r\n");
  return usesCrlf ? value.replaceAll("\n", "\r\n") : value;
}

/** @param {Element} parent */
export const hasEdits = (parent) => fieldsOf(parent).some(isEdited);

const pageHasEdits = () => [...document.querySelectorAll(".edit-form")].some(hasEdits);

export const confirmLeaving = () => !pageHasEdits() || confirm("Discard your unsaved changes?");

/** @param {string} address */
export const navigateIfConfirmed = (address) => confirmLeaving() && navigate(address);

/** Guards reloading and the Back button. Call it before adding any other popstate listener. */
export function guardHistory() {
  let shown = location.href;
  addEventListener("beforeunload", (event) => pageHasEdits() && event.preventDefault());
  addEventListener("popstate", (event) => {
    // The event of navigate() is not trusted. The browser's own event cannot be cancelled.
    if (event.isTrusted && !confirmLeaving()) {
      event.stopImmediatePropagation();
      history.pushState(null, "", shown);
    }
    shown = location.href;
  });
}
