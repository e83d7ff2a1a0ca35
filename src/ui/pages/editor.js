// SPDX-License-Identifier: Apache-2.0
// The job editor. A job must be planned first, and is submitted exactly as it was planned.
import { ApiError, jobApi, send, url } from "../api.js";
import { codeEditor } from "../code_editor.js";
import { diff } from "../diff.js";
import { entries, jobPage, qualifiedName } from "../format.js";
import { action, editForm, field } from "../forms.js";
import { poll } from "../loader.js";
import { namespaceField, visibleNamespaces } from "../namespaces.js";
import { Component, h } from "../vendor/preact.js";
import {
  code,
  deferredNavigation,
  errorNote,
  link,
  loading,
  note,
  page,
  section,
} from "../widgets.js";
import { placementFailures } from "./evaluations.js";
import { findSubmission } from "./job_actions.js";

const EXAMPLE = `job "hello" {
  group "hello" {
    task "hello" {
      driver = "exec"

      config {
        command = "/bin/sh"
        args    = ["-c", "while :; do date; sleep 5; done"]
      }
    }
  }
}
`;

/** @param {Submission} file @param {string} namespace @returns {Promise<Job>} */
async function parse({ Source, Format, Variables }, namespace) {
  const read =
    Format === "json"
      ? JSON.parse(Source)
      : await send(url`/v1/jobs/parse?namespace=${namespace}`, { JobHCL: Source, Variables });
  const job = read.Job ?? read;
  return { ...job, Namespace: job.Namespace || namespace };
}

/** @typedef {{text: string, variables: string, namespaces: string[], warning?: View, notice?: View}} EditorProps */
/** @typedef {{planned?: {job: Job, file: Submission, plan: Plan, selected: string}}} EditorState */

/** @extends {Component<EditorProps, EditorState>} */
class Editor extends Component {
  edits = 0;

  /** @param {Record<string, string>} values */
  plan = async ({ Source, Variables, Namespace = this.props.namespaces[0] }) => {
    const { edits } = this;
    const file = {
      Source,
      Variables,
      VariableFlags: null,
      Format: Source.trimStart().startsWith("{") ? "json" : "hcl2",
    };
    const job = await parse(file, Namespace);
    const plan = await send(jobApi(job, "/plan"), { Job: job, Diff: true });
    if (edits !== this.edits) throw new Error("The job was edited during the plan. Plan it again.");
    this.setState({ planned: { job, file, plan, selected: Namespace } });
    requestAnimationFrame(() => this.base?.querySelector("section")?.scrollIntoView());
  };

  outcome() {
    if (!this.state.planned) return null;
    const { job, file, plan, selected } = this.state.planned;
    const run = async () => {
      const navigate = deferredNavigation();
      await send(jobApi(job), {
        Job: job,
        Submission: file,
        EnforceIndex: true,
        JobModifyIndex: plan.JobModifyIndex,
      });
      if (this.state.planned?.plan === plan) navigate(jobPage(job.ID, job.Namespace));
    };
    return section(
      "Planned changes",
      h(
        "p",
        null,
        `This ${plan.JobModifyIndex ? "updates" : "creates"} job ${qualifiedName(job)}.`,
      ),
      job.Namespace !== selected &&
        note("warn", `The file specifies namespace ${job.Namespace} instead of ${selected}.`),
      job.Stop && note("warn", 'The job will not run, because its text has "Stop": true.'),
      diff(plan.Diff),
      placementFailures(plan.FailedTGAllocs),
      entries(plan.FailedTGAllocs).length > 0 &&
        plan.JobModifyIndex > 0 &&
        link(jobPage(job.ID, job.Namespace), "View the job's current diagnosis"),
      this.props.warning,
      plan.Warnings && note("warn", code(plan.Warnings)),
      // The page scrolls to the plan. On the left, Run could receive a double click on Plan.
      h("div", { class: "row end" }, action("Run", run, { kind: "primary" })),
    );
  }

  render() {
    const { namespaces, warning } = this.props;
    const onInput = () => {
      this.edits++;
      this.setState({ planned: undefined });
    };
    const fields = [
      codeEditor({
        label: "Job file, HCL or JSON",
        name: "Source",
        text: this.props.text,
        onInput,
      }),
      field(
        'HCL variables, as name = "value"',
        { name: "Variables", rows: 2, defaultValue: this.props.variables, onInput },
        "textarea",
      ),
      namespaces.join() !== "default" &&
        namespaceField("Namespace, unless the file specifies one", namespaces, onInput),
    ];
    const kind = this.state.planned ? "secondary" : "primary";
    return h(
      "div",
      null,
      h("div", { key: "warning" }, warning, this.props.notice),
      editForm("Plan", this.plan, fields, { kind }),
      this.outcome(),
    );
  }
}

/** Returns an HCL string in which nothing is interpolated. @param {string} text */
const quoteHcl = (text) => JSON.stringify(text).replace(/([$%])\{/g, "$1$1{");

/** Converts -var values to lines of a variables file; lists and maps are expressions already. @param {Submission} file */
const variablesOf = (file) =>
  [
    file.Variables,
    ...entries(file.VariableFlags).map(
      ([name, value]) => `${name} = ${/^[[{]/.test(value) ? value : quoteHcl(value)}`,
    ),
  ]
    .join("\n")
    .trim();

/** @param {Job} opened @param {Job | null} current */
function changeWarning(opened, current) {
  if (!current)
    return note("warn", "This job has been removed, or your token can no longer read it.");
  return (
    (current.Version !== opened.Version || current.CreateIndex !== opened.CreateIndex) &&
    note(
      "warn",
      `This job has changed since you opened it. Running this text undoes those changes. Reload the page to edit version ${current.Version}.`,
    )
  );
}

/**
 * Returns the editor's initial content. Only the CLI can parse a file that reads other files, and a
 * submission does not record which of two values for a variable has won.
 * @param {Job} job @returns {Promise<{text: string, variables: string, notice?: View}>}
 */
async function loadText(job) {
  const file = await findSubmission(job);
  const json = { text: JSON.stringify(job, null, 2), variables: "" };
  if (!file?.Source) return json;
  const variables = variablesOf(file);
  const error = await parse({ ...file, Variables: variables }, job.Namespace).then(
    () => null,
    (e) => e,
  );
  if (!(error instanceof ApiError && error.status === 400)) return { text: file.Source, variables };
  const summary = h(
    "summary",
    null,
    "The job is shown as JSON, because its file cannot be parsed here.",
  );
  return { ...json, notice: h("details", null, summary, code(error.message), code(file.Source)) };
}

/**
 * Edits the submitted file, or the job's JSON if there is none, as after scaling. The text is loaded
 * once, so that no update replaces the user's edits.
 * @param {Job} opened the job when the page was opened @param {Job | null} current
 */
export const definition = (opened, current) =>
  poll(
    "definition",
    0,
    () => loadText(opened),
    (content, error) => {
      if (!content) return error ? errorNote(error) : loading();
      return h(Editor, {
        namespaces: [opened.Namespace],
        ...content,
        warning: changeWarning(opened, current),
      });
    },
  );

export async function newJob() {
  const namespaces = await visibleNamespaces();
  return page(
    { title: "Run a job", trail: [link("/ui/jobs", "Jobs")] },
    h(Editor, { text: EXAMPLE, variables: "", namespaces }),
  );
}
