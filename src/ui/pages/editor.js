// SPDX-License-Identifier: Apache-2.0
// The job editor. A job must be planned first, and is submitted exactly as it was planned.
import { jobApi, send, url } from "../api.js";
import { codeEditor } from "../code_editor.js";
import { diff } from "../diff.js";
import { entries, jobPage } from "../format.js";
import { action, editForm, field } from "../forms.js";
import { live } from "../live.js";
import { Component, h } from "../vendor/preact.js";
import { code, link, navigate, note, page, section } from "../widgets.js";
import { placementFailures } from "./evaluations.js";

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

/** @extends {Component<{text: string, variables: string, namespace: string}, {planned?: {job: Job, file: Submission, plan: Plan}}>} */
class Editor extends Component {
  /** @param {Record<string, string>} values */
  plan = async ({ Source, Variables }) => {
    const file = {
      Source,
      Variables,
      VariableFlags: null,
      Format: Source.trimStart().startsWith("{") ? "json" : "hcl2",
    };
    const job = await parse(file, this.props.namespace);
    this.setState({
      planned: { job, file, plan: await send(jobApi(job, "/plan"), { Job: job, Diff: true }) },
    });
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
      plan.Warnings && note("warn", code(plan.Warnings)),
      // The page scrolls to the plan. On the left, Run could receive a double click on Plan.
      h("div", { class: "row end" }, action("Run", run, { kind: "primary" })),
    );
  }

  render() {
    const onInput = () => this.setState({ planned: undefined });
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
    ];
    const kind = this.state.planned ? "secondary" : "primary";
    return h("div", null, editForm("Plan", this.plan, fields, { kind }), this.outcome());
  }
}

/** Converts -var values to lines of a variables file; lists and maps are expressions already. @param {Submission} file */
const variablesOf = (file) =>
  [
    file.Variables,
    ...entries(file.VariableFlags).map(
      ([name, value]) => `${name} = ${/^[[{]/.test(value) ? value : JSON.stringify(value)}`,
    ),
  ]
    .join("\n")
    .trim();

/** Edits the submitted file, or the job's JSON if there is none, as after scaling. @param {{job: Job}} data */
function sourceEditor({ job }) {
  const path = jobApi(job, "/submission") + url`&version=${job.Version}`;
  return live(
    job.Namespace,
    { file: { path, topics: [], fallback: null } },
    (/** @type {{file: Submission | null}} */ { file }) =>
      h(Editor, {
        namespace: job.Namespace,
        text: file?.Source || JSON.stringify(job, null, 2),
        variables: file ? variablesOf(file) : "",
      }),
  );
}

/** @param {Named} name */
export const definition = (name) =>
  live(name.Namespace, { job: { path: jobApi(name), topics: [] } }, sourceEditor);

export const newJob = () =>
  page(
    { title: "Run a job", trail: [link("/ui/jobs", "Jobs")] },
    h(Editor, { text: EXAMPLE, variables: "", namespace: "default" }),
  );
