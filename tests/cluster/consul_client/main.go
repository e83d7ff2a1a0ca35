// SPDX-License-Identifier: Apache-2.0

// Consul's own client library against the stand-in of its agent: each answer must be what a program
// that uses the library expects. Ends with 0 if all were.
package main

import (
	"encoding/base64"
	"fmt"
	"os"

	"github.com/hashicorp/consul/api"
)

func must(what string, err error, fine bool) {
	if err != nil || !fine {
		fmt.Printf("%s: %v\n", what, err)
		os.Exit(1)
	}
}

func keys(kv *api.KV) {
	none, meta, err := kv.Get("app/a", nil)
	must("no key", err, none == nil && meta.LastIndex > 0)
	news := make(chan *api.KVPair)
	go func() {
		pair, _, err := kv.Get("app/a", &api.QueryOptions{WaitIndex: meta.LastIndex})
		must("wait", err, pair != nil)
		news <- pair
	}()
	_, err = kv.Put(&api.KVPair{Key: "app/a", Value: []byte("1"), Flags: 7}, nil)
	must("put", err, true)
	pair := <-news
	must("news", nil, string(pair.Value) == "1" && pair.Flags == 7 && pair.ModifyIndex > meta.LastIndex)
	_, err = kv.Put(&api.KVPair{Key: "app/b/c"}, nil)
	must("put", err, true)
	pairs, _, err := kv.List("app/", nil)
	must("list", err, len(pairs) == 2 && pairs[1].Key == "app/b/c" && len(pairs[1].Value) == 0)
	names, meta, err := kv.Keys("app/", "/", nil)
	must("keys", err, len(names) == 2 && names[1] == "app/b/")
	fine, _, err := kv.CAS(&api.KVPair{Key: "app/a", ModifyIndex: 1}, nil)
	must("cas", err, !fine)
	_, err = kv.DeleteTree("app/", nil)
	must("delete", err, true)
	pairs, after, err := kv.List("app/", nil)
	must("nothing", err, pairs == nil && after.LastIndex > meta.LastIndex)
}

func tokens(client *api.Client) {
	jwt := "e30." + base64.RawURLEncoding.EncodeToString([]byte(`{"aud":["consul.io"]}`)) + ".x"
	login := &api.ACLLoginParams{AuthMethod: "nomad-workloads", BearerToken: jwt}
	token, _, err := client.ACL().Login(login, nil)
	must("login", err, token != nil && token.SecretID != "")
	_, err = client.ACL().Logout(&api.WriteOptions{Token: token.SecretID})
	must("logout", err, true)
	login.BearerToken = "e30.e30.x"
	_, _, err = client.ACL().Login(login, nil)
	must("another audience", nil, err != nil)
}

func main() {
	client, err := api.NewClient(api.DefaultConfig())
	must("client", err, true)
	agent := client.Agent()
	self, err := agent.Self()
	must("self", err, self["Config"]["NodeName"] != "")

	service := &api.AgentServiceRegistration{
		ID: "go-1", Name: "go", Port: 80, Tags: []string{"t"}, Address: "127.0.0.1",
		Meta: map[string]string{"k": "v"},
		Checks: api.AgentServiceChecks{
			{CheckID: "go-ttl", TTL: "30s"},
			{CheckID: "go-tcp", TCP: "127.0.0.1:1", Interval: "1s", Timeout: "1s"},
		},
	}
	must("register", agent.ServiceRegisterOpts(service, api.ServiceRegisterOpts{
		ReplaceExistingChecks: true}), true)
	services, err := agent.Services()
	must("services", err, services["go-1"] != nil && services["go-1"].Service == "go" &&
		services["go-1"].Port == 80 && services["go-1"].Meta["k"] == "v" &&
		services["go-1"].Weights.Passing == 1)
	one, _, err := agent.Service("go-1", nil)
	must("service", err, one != nil && one.Address == "127.0.0.1")

	must("update", agent.UpdateTTL("go-ttl", "fine", api.HealthPassing), true)
	checks, err := agent.Checks()
	must("checks", err, checks["go-ttl"] != nil && checks["go-ttl"].Status == api.HealthPassing &&
		checks["go-ttl"].Output == "fine" && checks["go-tcp"].ServiceID == "go-1")
	must("check", agent.CheckRegister(&api.AgentCheckRegistration{ID: "alone", Name: "alone",
		ServiceID: "go-1", AgentServiceCheck: api.AgentServiceCheck{TTL: "30s"}}), true)
	must("pass", agent.PassTTL("alone", "note"), true)
	must("no check", agent.CheckDeregister("alone"), true)
	must("refused", nil, agent.UpdateTTL("go-tcp", "", api.HealthPassing) != nil)

	found, meta, err := client.Catalog().Service("go", "t", nil)
	must("catalog", err, len(found) == 1 && found[0].ServicePort == 80 && meta.LastIndex > 0)
	entries, _, err := client.Health().Service("go", "", false, nil)
	must("health", err, len(entries) == 1 && len(entries[0].Checks) == 2)
	entries, _, err = client.Health().Service("go", "", true, nil)
	must("passing", err, len(entries) == 0)

	node, _, err := client.Catalog().Node(self["Config"]["NodeName"].(string), nil)
	must("node", err, node != nil && node.Services["go-1"] != nil)
	node, _, err = client.Catalog().Node("other", nil)
	must("no node", err, node == nil)
	keys(client.KV())
	tokens(client)

	must("deregister", agent.ServiceDeregister("go-1"), true)
	services, err = agent.Services()
	must("gone", err, services["go-1"] == nil)
	must("unknown", nil, agent.ServiceDeregister("go-1") != nil)
	fmt.Println("ok")
}
