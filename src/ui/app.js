// SPDX-License-Identifier: Apache-2.0
// Entry point. Renders the menu and region selector, and handles client-side navigation.
import { get, session } from "./api.js";
import { valueOf } from "./forms.js";
import { finishSignIn } from "./pages/sign_in.js";
import { route } from "./routes.js";
import { handleSearchShortcut, openSearch } from "./search.js";
import { confirmLeaving, guardHistory, navigateIfConfirmed } from "./unsaved.js";
import { Component, h, render } from "./vendor/preact.js";
import { errorNote, link, navigate, revealTab, tabs } from "./widgets.js";

const MENU = {
  Overview: "/ui",
  Jobs: "/ui/jobs",
  Nodes: "/ui/clients",
  Services: "/ui/services",
  Variables: "/ui/variables",
  Volumes: "/ui/storage",
  Evaluations: "/ui/evaluations",
  Servers: "/ui/servers",
  "Access control": "/ui/administration",
};

/** @param {MouseEvent} event */
function followLink(event) {
  const to = /** @type {Element} */ (event.target).closest("a");
  if (!to || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
  event.preventDefault();
  navigateIfConfirmed(to.href);
}

/** @param {string[]} regions */
function regionSelector(regions) {
  const onChange = (/** @type {Event} */ event) => {
    if (!confirmLeaving()) {
      /** @type {HTMLSelectElement} */ (event.target).value = session.region;
      return;
    }
    session.region = valueOf(event);
    navigate("/ui");
  };
  const options = ["", ...regions].map((value) =>
    h("option", { value, selected: value === session.region }, value || "this agent's region"),
  );
  return (
    (regions.length > 1 || session.region) &&
    h("select", { "aria-label": "Region", onChange }, options)
  );
}

/** @typedef {{loginError: unknown}} AppProps */
/** @typedef {{visit?: number, regions?: string[]}} AppState */

/** @extends {Component<AppProps, AppState>} */
class App extends Component {
  async componentDidMount() {
    addEventListener("popstate", () => {
      this.setState({ visit: (this.state.visit ?? 0) + 1 });
      this.base.querySelector("main")?.focus({ preventScroll: true });
    });
    this.setState({ regions: await get("/v1/regions").catch(() => []) });
  }

  render() {
    const { visit = 0, regions = [] } = this.state;
    const [place, view] = route(location.pathname);
    return h(
      "div",
      null,
      h(
        "header",
        null,
        h(
          "div",
          { class: "masthead" },
          h("a", { class: "brand", href: "/ui" }, "nomad"),
          regionSelector(regions),
          h(
            "button",
            { class: "search-button", onClick: openSearch, "aria-keyshortcuts": "/ Control+K" },
            "Search",
            h("kbd", { "aria-hidden": "true" }, "/"),
          ),
          link("/ui/settings/tokens", "Account"),
        ),
        tabs("Menu", MENU, place),
      ),
      h(
        "main",
        { tabindex: -1 },
        h(
          "div",
          { key: visit },
          !visit && Boolean(this.props.loginError) && errorNote(this.props.loginError),
          view,
        ),
      ),
    );
  }
}

addEventListener("click", followLink);
addEventListener("resize", () => revealTab(document.querySelector("header [aria-current]")));
addEventListener("keydown", handleSearchShortcut);
session.region = new URLSearchParams(location.search).get("region") ?? session.region;
const loginError = await finishSignIn().catch((error) => error);
guardHistory();
render(h(App, { loginError }), document.body);
