package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/systemtest/harness"
)

// addServer starts a server with one broker and one KV entry, and adds what it shows to commands and over HTTP.
func (s items) addServer(ctx context.Context, binary string, routes []string) error {
	dir, err := os.MkdirTemp("", "interfaces-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	n, err := harness.NewNode(binary, "n1", dir)
	if err != nil {
		return err
	}
	defer n.Kill()
	if err := n.Start(ctx); err != nil {
		return err
	}
	if err := harness.Poll(ctx, func() error { return n.Ready(ctx) }); err != nil {
		return err
	}
	conn, err := rocketmq.Dial(ctx, n.Client)
	if err != nil {
		return err
	}
	defer conn.Close()
	broker := rocketmq.Registration{Cluster: "c", Broker: "b", Addr: "127.0.0.1:1", Topics: []string{"t", "u"}}
	for _, f := range []*rocketmq.Frame{broker.Frame(), rocketmq.PutKV("ns", "key", "v"), rocketmq.RouteOf("t")} {
		if a, err := conn.Call(ctx, f); err != nil || a.Code != rocketmq.Success {
			return fmt.Errorf("request %d: %+v, %v", f.Code, a, err)
		}
	}
	metrics, err := n.Scrape(ctx)
	if err != nil {
		return err
	}
	s.addMetrics(string(metrics))
	s.addOutputs(ctx, binary, n)
	return s.addRoutes(ctx, n, routes)
}

var (
	metricSample = regexp.MustCompile(`(?m)^(namesrv_\w+)(\{.*\})? `)
	metricLabel  = regexp.MustCompile(`(\w+)="`)
	settingLine  = regexp.MustCompile(`"name": *"([^"]+)"`)
)

func (s items) addMetrics(text string) {
	for _, m := range metricSample.FindAllStringSubmatch(text, -1) {
		s.add("metric", m[1])
		for _, label := range metricLabel.FindAllStringSubmatch(m[2], -1) {
			s.add("metric", m[1], "label", label[1])
		}
	}
}

// addOutputs runs commands, and adds their exit codes and JSON fields. It leaves out commands that the binary lacks.
func (s items) addOutputs(ctx context.Context, binary string, n *harness.Node) {
	for _, line := range []string{
		"cluster members", "cluster status", "kv get ns key", "kv get ns missing", "kv get", "kv put ns key v", "kv list ns",
		"topic list", "topic route t", "topic route missing", "broker list", "broker wipe-write b", "broker add-write b",
		"config get", "config set orderMessageEnable=true", "snapshot save backup", "snapshot inspect backup",
		"snapshot inspect missing", "snapshot restore backup", "snapshot status", "cluster remove n1",
	} {
		words := strings.Fields(line)
		command := "namesrv " + words[0] + " " + words[1]
		if !s["command "+command] {
			continue
		}
		cmd := exec.CommandContext(ctx, binary, words...)
		cmd.Dir, cmd.Env = n.Dir, append(os.Environ(), "NAMESRV_ADMIN=http://"+n.Admin, "NAMESRV_OUTPUT=json")
		out, _ := cmd.Output() // a failure shows in the exit code
		s.add("exit-code", strconv.Itoa(cmd.ProcessState.ExitCode()), "of namesrv", line)
		s.addFields(command, out)
		if line == "config get" {
			for _, m := range settingLine.FindAllSubmatch(out, -1) {
				s.add("setting", string(m[1]))
			}
		}
	}
}

var (
	placeholder = regexp.MustCompile(`\{[^}]*\}`)
	pathValues  = strings.NewReplacer("{ns}", "ns", "{key}", "key", "{topic}", "t", "{name}", "b", "{group}", "nsaddr", "{$}", "")
	methodOrder = []string{"GET", "PATCH", "POST", "PUT", "DELETE"}
)

// addRoutes adds the routes that the server knows, and the fields of their answers. Requests that change data come last.
func (s items) addRoutes(ctx context.Context, n *harness.Node, routes []string) error {
	bodies := map[string][]byte{"PUT /v1/kv/{ns}/{key}": []byte(`{"value":"v"}`)}
	routes = slices.Compact(slices.Sorted(slices.Values(routes)))
	for _, method := range methodOrder {
		for _, route := range routes {
			path, ok := strings.CutPrefix(route, method+" ")
			if !ok {
				continue
			}
			path = placeholder.ReplaceAllString(pathValues.Replace(path), "0")
			switch route {
			case "PUT /v1/snapshot":
				path += "?force=true"
			case "GET /v1/debug/pprof/profile": // the default would take half of the time limit
				path += "?seconds=1"
			}
			status, answer, err := send(ctx, method, "http://"+n.Admin+path, bodies[route])
			if err != nil {
				return err
			}
			if route == "GET /v1/snapshot" {
				bodies["PUT /v1/snapshot"] = answer
			}
			s.addAnswer(route, status, answer)
		}
	}
	return nil
}

func (s items) addAnswer(route string, status int, answer []byte) {
	isAPI := strings.Contains(route, " /v1/")
	if status == http.StatusMethodNotAllowed || status == http.StatusNotFound && (!isAPI || bytes.Contains(answer, []byte("no such call"))) {
		return
	}
	s.add("route", route)
	if status >= http.StatusBadRequest {
		route = "HTTP error"
	}
	s.addFields(route, answer)
}

func send(ctx context.Context, method, url string, body []byte) (status int, answer []byte, err error) {
	request, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	if strings.HasPrefix(response.Header.Get("Content-Type"), "text/event-stream") { // never ends
		return response.StatusCode, nil, nil
	}
	answer, err = io.ReadAll(response.Body)
	return response.StatusCode, answer, err
}
