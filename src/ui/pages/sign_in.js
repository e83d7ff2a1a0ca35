// SPDX-License-Identifier: Apache-2.0
// Signs in with an ACL token, a one-time token from `nomad ui -authenticate`, or OIDC.
import { request, session } from "../api.js";
import { action, field, form } from "../forms.js";
import { live } from "../live.js";
import {
  card,
  detailList,
  emptyState,
  muted,
  navigate,
  note,
  page,
  row,
  section,
  timeAgo,
} from "../widgets.js";

/** Omits the stored token, which may have expired. @param {string} path @param {object} body */
const sendAnonymous = async (path, body) =>
  (await request(path, { method: "PUT", body: JSON.stringify(body) }, "")).json();

/** Completes a login from the URL's query parameters, and removes them from the URL. */
export async function finishSignIn() {
  const address = new URL(location.href);
  const { ott, code, state, iss, error } = Object.fromEntries(address.searchParams);
  const begun = sessionStorage.getItem("signIn");
  if (ott) {
    address.searchParams.delete("ott");
    history.replaceState(null, "", address);
    session.token = (
      await sendAnonymous("/v1/acl/token/onetime/exchange", { OneTimeSecretID: ott })
    ).Token.SecretID;
  } else if (begun && (code || error)) {
    sessionStorage.removeItem("signIn");
    history.replaceState(null, "", address.pathname);
    if (error) throw new Error(`The provider did not sign you in: ${error}`);
    session.token = (
      await sendAnonymous("/v1/acl/oidc/complete-auth", {
        ...JSON.parse(begun),
        Code: code,
        State: state,
        Iss: iss,
      })
    ).SecretID;
  }
}

/** @param {string} AuthMethodName */
async function startOidcLogin(AuthMethodName) {
  const ClientNonce = crypto.getRandomValues(new Uint32Array(8)).join("-");
  const begun = {
    AuthMethodName,
    ClientNonce,
    RedirectURI: `${location.origin}/ui/settings/tokens`,
  };
  sessionStorage.setItem("signIn", JSON.stringify(begun));
  location.assign((await sendAnonymous("/v1/acl/oidc/auth-url", begun)).AuthURL);
}

/** @param {Record<string, string>} values */
async function useToken({ secret }) {
  await request("/v1/acl/token/self", {}, secret.trim());
  session.token = secret.trim();
  navigate("/ui/jobs");
}

async function signOut() {
  session.token = "";
  navigate("/ui/settings/tokens");
}

/** @param {{self: Token | null, methods: List<{Name: string, Type: string}>}} data */
function view({ self, methods }) {
  if (session.token)
    return [
      self
        ? detailList({
            "Signed in as": self.Name || "unnamed token",
            Type: self.Type,
            Policies: self.Policies?.join(", "),
            Roles: self.Roles?.map((role) => role.Name).join(", "),
            Expires: timeAgo(self.ExpirationTime),
          })
        : note("bad", "Your token has expired or was deleted. Sign out, then in again."),
      action("Sign out", signOut),
    ];
  if (!methods)
    return emptyState(
      'ACLs are disabled, so you do not need to sign in. To enable them, add "acl { enabled = true }" to the agent configuration.',
    );
  return section(
    "Sign in",
    row(
      methods
        .filter((m) => m.Type === "OIDC")
        .map((m) => action(`Sign in with ${m.Name}`, () => startOidcLogin(m.Name))),
    ),
    card(
      form(
        "Sign in",
        useToken,
        field("Secret ID of a token", { name: "secret", type: "password", required: true }),
      ),
    ),
    muted('If your terminal has a token, "nomad ui -authenticate" signs this browser in.'),
  );
}

export const signIn = () =>
  page(
    { title: "Account" },
    live(
      "*",
      {
        self: { path: "/v1/acl/token/self", topics: [], fallback: null },
        methods: { path: "/v1/acl/auth-methods", topics: [], fallback: null },
      },
      view,
    ),
  );
