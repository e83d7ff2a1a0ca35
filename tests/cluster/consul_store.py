# SPDX-License-Identifier: Apache-2.0
"""The key-value store and the tokens of the stand-in for Consul's agent, from the documentation of
its API: /v1/kv/… and /v1/acl/…"""

import base64
import json
import uuid


class Keys:
    """Indexes are those of the last change to what is asked for, deletions included."""

    def __init__(self):
        self.entries, self.gone, self.index = {}, {}, 1

    def put(self, key, value, query, index):
        known = self.entries.get(key)
        if "cas" in query and int(query["cas"]) != (known["ModifyIndex"] if known else 0):
            return False
        self.index = index
        self.entries[key] = {
            "LockIndex": 0,
            "Key": key,
            "Flags": int(query.get("flags") or 0),
            "Value": base64.b64encode(value).decode() if value else None,
            "CreateIndex": known["CreateIndex"] if known else index,
            "ModifyIndex": index,
        }
        return True

    def delete(self, key, query, index):
        deep = "recurse" in query
        for known in [k for k in self.entries if k == key or (deep and k.startswith(key))]:
            del self.entries[known]
            self.gone[known] = self.index = index
        return True

    def get(self, key, query):
        """The index, and what is there: None if that is nothing."""
        many = "recurse" in query or "keys" in query
        fits = (lambda k: k.startswith(key)) if many else (lambda k: k == key)
        found = [self.entries[k] for k in sorted(self.entries) if fits(k)]
        indexes = [entry["ModifyIndex"] for entry in found]
        if many:
            indexes += [index for k, index in self.gone.items() if fits(k)]
        index = max(indexes) if indexes else self.index
        if "keys" in query:
            end = query.get("separator")
            names = [entry["Key"] for entry in found]
            size = len(key)
            cut = [
                key + n[size:].split(end)[0] + end if end and end in n[size:] else n for n in names
            ]
            return index, sorted(set(cut)) or None
        return index, found or None


class Tokens:
    """Whoever shows a token of the right audience to the auth method gets one of Consul's."""

    def __init__(self, method="nomad-workloads", audience="consul.io"):
        self.method, self.audience, self.known = method, audience, {}

    def login(self, body):
        """None: refused."""
        try:
            text = body["BearerToken"].split(".")[1]
            claims = json.loads(base64.urlsafe_b64decode(text + "=" * (-len(text) % 4)))
        except (KeyError, IndexError, ValueError):
            return None
        audience = claims.get("aud")
        given = audience if isinstance(audience, list) else [audience]
        if body.get("AuthMethod") != self.method or self.audience not in given:
            return None
        token = {
            "AccessorID": str(uuid.uuid4()),
            "SecretID": str(uuid.uuid4()),
            "Description": f"token created via login: {json.dumps(body.get('Meta') or {})}",
            "Local": True,
            "AuthMethod": self.method,
            "CreateTime": "2024-01-01T00:00:00Z",
            "Hash": "c3RhbmQtaW4=",
            "CreateIndex": 1,
            "ModifyIndex": 1,
        }
        self.known[token["SecretID"]] = token
        return token
