package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"

	"namesrv/test/system/harness"
)

// call sends a request to the HTTP API of a server, and returns the body of the response. It does not use the client of
// package httpapi, which changes together with the server.
func call(ctx context.Context, n *harness.Node, method, path string, body []byte) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, method, "http://"+n.Admin+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if bytes.HasPrefix(body, []byte("{")) {
		req.Header.Set("Content-Type", "application/json")
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	response, err := io.ReadAll(resp.Body)
	switch {
	case err != nil:
		return nil, err
	case resp.StatusCode >= http.StatusMultipleChoices:
		return nil, fmt.Errorf("%s %s at %s: %s: %s", method, path, n.ID, resp.Status, bytes.TrimSpace(response))
	case resp.Header.Get("Namesrv-Unconfirmed") != "":
		return nil, fmt.Errorf("%s %s at %s: the answer may be outdated", method, path, n.ID)
	}
	return response, nil
}

// levels are the feature level of a cluster, and the highest one that the binary of a peer knows.
type levels struct {
	Cluster int `json:"feature_level"`
	Known   int `json:"known_level"`
}

func readLevels(ctx context.Context, n *harness.Node) (l levels, err error) {
	status, err := call(ctx, n, http.MethodGet, "/v1/status", nil)
	if err == nil {
		err = json.Unmarshal(status, &l)
	}
	return l, err
}
