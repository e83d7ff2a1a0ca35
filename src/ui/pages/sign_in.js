// SPDX-License-Identifier: Apache-2.0
// Signing in: with a token, a one-time token of `nomad ui -authenticate`, or an OpenID Connect provider.
import { request, session } from "../api.js";
import { live } from "../live.js";
import { action, facts, field, go, note, page, row, section, when } from "../widgets.js";

/** Without the token of before, which may have expired. @param {string} path @param {object} body */
const ask = async (path, body) =>
  (await request(path, { method: "PUT", body: JSON.stringify(body) }, "")).json();

/** Takes what the address brings, and removes it from there. */
export async function finishSignIn() {
  const address = new URL(location.href);
  const { ott, code, state, iss, error } = Object.fromEntries(address.searchParams);
  const begun = sessionStorage.getItem("signIn");
  if (ott) {
    address.searchParams.delete("ott");
    history.replaceState(null, "", address);
    session.token = (
      await ask("/v1/acl/token/onetime/exchange", { OneTimeSecretID: ott })
    ).Token.SecretID;
  } else if (begun && (code || error)) {
    sessionStorage.removeItem("signIn");
    history.replaceState(null, "", address.pathname);
    if (error) throw new Error(`The provider did not sign you in: ${error}`);
    session.token = (
      await ask("/v1/acl/oidc/complete-auth", {
        ...JSON.parse(begun),
        Code: code,
        State: state,
        Iss: iss,
      })
    ).SecretID;
  }
}

/** @param {string} AuthMethodName */
async function visitProvider(AuthMethodName) {
  const ClientNonce = crypto.getRandomValues(new Uint32Array(8)).join("-");
  const begun = {
    AuthMethodName,
    ClientNonce,
    RedirectURI: `${location.origin}/ui/settings/tokens`,
  };
  sessionStorage.setItem("signIn", JSON.stringify(begun));
  location.assign((await ask("/v1/acl/oidc/auth-url", begun)).AuthURL);
}

/** @param {Record<string, string>} values */
async function useToken({ secret }) {
  await request("/v1/acl/token/self", {}, secret.trim());
  session.token = secret.trim();
  go("/ui/jobs");
}

async function signOut() {
  session.token = "";
  go("/ui/settings/tokens");
}

/** @param {{self: Token | null, methods: List<{Name: string, Type: string}>}} data */
function view({ self, methods }) {
  if (session.token)
    return [
      self
        ? facts({
            "Signed in as": self.Name || "a token without a name",
            Type: self.Type,
            Policies: self.Policies?.join(", "),
            Expires: when(self.ExpirationTime),
          })
        : note("bad", "Your token has expired or was deleted. Sign out, then in again."),
      action("Sign out", signOut),
    ];
  if (!methods)
    return 'This cluster has no access control, so there is nothing to sign in to. "acl { enabled = true }" in its configuration switches it on.';
  return section(
    "Sign in",
    row(
      methods
        .filter((m) => m.Type === "OIDC")
        .map((m) => action(`Sign in with ${m.Name}`, () => visitProvider(m.Name))),
    ),
    action("Sign in", useToken, {
      fields: field("Secret ID of a token", { name: "secret", type: "password", required: true }),
    }),
    'If your terminal has a token, "nomad ui -authenticate" signs this browser in.',
  );
}

export const signIn = () =>
  page(
    "Account",
    live(
      "*",
      {
        self: { path: "/v1/acl/token/self", topics: [], instead: null },
        methods: { path: "/v1/acl/auth-methods", topics: [], instead: null },
      },
      view,
    ),
  );
