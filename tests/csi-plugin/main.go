// SPDX-License-Identifier: Apache-2.0

// This program is a CSI plugin for tests. It records every call, refuses those that break the
// specification's rules, and fails on request. README.md describes its flags and files.
package main

import (
	"errors"
	"flag"
	"fmt"
	"log"
	"net"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc"
)

type plugin struct {
	csi.UnimplementedIdentityServer
	csi.UnimplementedControllerServer
	csi.UnimplementedNodeServer

	name    string
	node    node
	without map[string]bool
	store   store
	journal *journal
	pending pendingCalls
}

func (p *plugin) parseTopology(list string) error {
	p.node.Topology = map[string]string{}
	for _, segment := range splitList(list) {
		key, value, found := strings.Cut(segment, "=")
		if !found {
			return fmt.Errorf("%q is not of the form key=value", segment)
		}
		p.node.Topology[key] = value
	}
	return nil
}

func splitList(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' })
}

// parseFlags configures the plugin and returns the path of its socket.
func (p *plugin) parseFlags() (string, error) {
	hostname, _ := os.Hostname()
	endpoint := flag.String("endpoint", os.Getenv("CSI_ENDPOINT"), "the socket, as unix://PATH")
	flag.StringVar(&p.store.root, "root", "", "the directory that all instances share")
	flag.StringVar(&p.name, "name", "test.csi.example", "the name of the plugin")
	flag.StringVar(&p.node.ID, "node-id", hostname, "the ID of this node")
	flag.Int64Var(&p.node.MaxVolumes, "max-volumes", 0, "the limit of attached volumes")
	flag.Func("topology", "the segments of this node, as key=value,...", p.parseTopology)
	flag.Func("without", "the capabilities to drop, as a,b,...", p.dropCapabilities)
	flag.Parse()
	switch {
	case flag.NArg() > 0:
		return "", fmt.Errorf("unexpected argument %q", flag.Arg(0))
	case !strings.HasPrefix(*endpoint, "unix://"):
		return "", fmt.Errorf("the endpoint %q does not begin with unix://", *endpoint)
	case p.store.root == "" || p.node.ID == "":
		return "", errors.New("-root and -node-id must not be empty")
	}
	return strings.TrimPrefix(*endpoint, "unix://"), nil
}

// exitOnSignal does not wait for pending calls, and leaves all mounts and the socket in place.
func (p *plugin) exitOnSignal() {
	names := map[os.Signal]string{syscall.SIGTERM: "SIGTERM", syscall.SIGINT: "SIGINT"}
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT)
	go func() {
		p.journal.logEvent("signal", record{"signal": names[<-signals]})
		os.Exit(0)
	}()
}

func listenOnSocket(path string) (net.Listener, error) {
	if info, err := os.Lstat(path); err == nil && info.Mode()&os.ModeSocket != 0 {
		os.Remove(path)
	}
	return net.Listen("unix", path)
}

func runPlugin() error {
	p := &plugin{without: map[string]bool{}}
	socket, err := p.parseFlags()
	if err != nil {
		return err
	}
	if err = p.store.registerNode(p.node); err != nil {
		return err
	}
	p.journal = &journal{root: p.store.root, node: p.node.ID}
	p.exitOnSignal()
	listener, err := listenOnSocket(socket)
	if err != nil {
		return err
	}
	server := grpc.NewServer(grpc.UnaryInterceptor(p.interceptCall))
	csi.RegisterIdentityServer(server, p)
	csi.RegisterControllerServer(server, p)
	csi.RegisterNodeServer(server, p)
	p.journal.logEvent("start", record{})
	return server.Serve(listener)
}

func main() {
	log.SetFlags(0)
	log.Fatal(runPlugin())
}
