// SPDX-License-Identifier: Apache-2.0
// The job editor. A job must be planned first, and is submitted exactly as it was planned.
import { getOptional, jobApi, send, url } from "../api.js";
import { codeEditor } from "../code_editor.js";
import { diff } from "../diff.js";
import { entries, jobPage } from "../format.js";
import { action, editForm, field, selectField } from "../forms.js";
import { poll } from "../loader.js";
import { Component, h } from "../vendor/preact.js";
import { code, errorNote, link, loading, navigate, note, page, section } from "../widgets.js";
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

/** @extends {Component<{text: string, variables: string, namespaces: string[], warning?: View}, {planned?: {job: Job, file: Submission, plan: Plan}}>} */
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
    this.setState({ planned: { job, file, plan } });
    requestAnimationFrame(() => this.base?.querySelector("section")?.scrollIntoView());
  };

  outcome() {
    if (!this.state.planned) return null;
    const { job, file, plan } = this.state.planned;
    const run = async () => {
      await send(jobApi(job), {
        Job: job,
        Submission: file,
        EnforceIndex: true,
        JobModifyIndex: plan.JobModifyIndex,
      });
      navigate(jobPage(job.ID, job.Namespace));
    };
    return section(
      "Planned changes",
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
        selectField(
          "Namespace, unless the file specifies one",
          "Namespace",
          namespaces.map((name) => [name, name]),
          onInput,
        ),
    ];
    const kind = this.state.planned ? "secondary" : "primary";
    return h(
      "div",
      null,
      h("div", { key: "warning" }, warning),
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
 * Edits the submitted file, or the job's JSON if there is none, as after scaling. The text is loaded
 * once, so that no update replaces the user's edits.
 * @param {Job} opened the job when the page was opened @param {Job | null} current
 */
export const definition = (opened, current) =>
  poll(
    "definition",
    0,
    () => findSubmission(opened),
    (file, error) => {
      if (file === undefined) return error ? errorNote(error) : loading();
      return h(Editor, {
        namespaces: [opened.Namespace],
        text: file?.Source || JSON.stringify(opened, null, 2),
        variables: file ? variablesOf(file) : "",
        warning: changeWarning(opened, current),
      });
    },
  );

export async function newJob() {
  /** @type {List<{Name: string}>} */
  const visible = await getOptional("/v1/namespaces");
  const namespaces = visible?.length ? visible.map((n) => n.Name) : ["default"];
  namespaces.sort((a, b) => +(b === "default") - +(a === "default"));
  return page(
    { title: "Run a job", trail: [link("/ui/jobs", "Jobs")] },
    h(Editor, { text: EXAMPLE, variables: "", namespaces }),
  );
}
