package web

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"html/template"
	"io/fs"
	"net/http"
	"path"
	"strings"
	"sync"
	"time"

	"namesrv/internal/toolkit/diagnose/findings"
	"namesrv/internal/util/sanitize"
)

//go:embed templates static
var files embed.FS

// staticPath is the URL path of the scripts, styles and other static files of the pages. It contains a hash of these
// files, so that browsers can cache them until the program changes.
var staticPath = "/static/" + hashOf("static") + "/"

func hashOf(dir string) string {
	sum := sha256.New()
	entries, _ := fs.ReadDir(files, dir) // reading embedded files cannot fail
	for _, entry := range entries {
		text, _ := fs.ReadFile(files, path.Join(dir, entry.Name()))
		sum.Write(text)
	}
	return hex.EncodeToString(sum.Sum(nil))[:12]
}

func static(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "public, max-age=31536000, immutable")
	http.ServeFileFS(w, r, files, "static/"+r.PathValue("file"))
}

// pageContent is what one page shows.
type pageContent struct {
	*pageRequest
	layout   string // name of the template
	redirect string // path of another page that the browser should show instead; "" if there is none

	Title        string
	SaysIsolated bool   // the page itself says that the peer is isolated, and needs no box for that
	Section      string // path of the entry in the navigation bar that contains the page
	Data         any    // data for the template
}

// This function returns a page that contains only a title and a sentence.
func message(title, text string) *pageContent {
	return &pageContent{layout: "message", Title: title, Data: text}
}

// renderedPage is the response to a request for a page.
type renderedPage struct {
	status   int
	location string // path of another page, for a redirect
	body     []byte
	isBusy   bool // an open page should keep its content and try again
}

func (a renderedPage) write(w http.ResponseWriter) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	if a.location != "" {
		w.Header().Set("Location", a.location)
	}
	if a.isBusy {
		w.Header().Set("Retry-After", "5")
	}
	w.WriteHeader(a.status)
	_, _ = w.Write(a.body)
}

func render(status int, c *pageContent) renderedPage {
	var out bytes.Buffer
	if err := layouts()[c.layout].ExecuteTemplate(&out, "layout.html", c); err != nil {
		return renderedPage{status: http.StatusInternalServerError, body: []byte("This page cannot be shown: " + template.HTMLEscapeString(err.Error()))}
	}
	return renderedPage{status: status, body: out.Bytes()}
}

// navigation contains the entries of the navigation bar.
var navigation = []link{{"/", "Overview"}, {"/brokers", "Brokers"}, {"/topics", "Topics"}, {"/changes", "Changes"}, {"/clients", "Clients"}, {"/peers", "Peers"}, {"/kv", "KV"}, {"/settings", "Settings"}}

// layouts returns a template for each kind of page. Each consists of layout.html, parts.html and a file of its own.
// The templates are parsed when the first page is shown, because this would delay every namesrv command.
var layouts = sync.OnceValue(parseLayouts)

// templateFuncs returns the functions that templates can call.
func templateFuncs() template.FuncMap {
	return template.FuncMap{
		"readiness": readinessOf,
		"contains":  strings.Contains,
		"sections":  func() []link { return navigation },
		"static":    func(file string) string { return staticPath + file },
		"topic":     func(n string) link { return linkTo("topics", n) }, "broker": func(n string) link { return linkTo("brokers", n) },
		"peer": func(n string) link { return linkTo("peers", n) }, "namespace": func(n string) link { return linkTo("kv", n) },
		"client": func(address string) link { return linkTo("clients", address) },
		"object": objectLink, "name": name, "text": text, "value": func(v string) string { return cut(v, maxValue) }, "linked": linkObjects,
		"changed": changedObjects, "cause": causeText, "past": timeAgo, "ago": func(millis int64) string { return formatDuration(time.Duration(millis) * time.Millisecond) }, "hash": hash,
		"number": number, "count": countOf, "less": func(a, b int) int { return a - b }, "percent": percent, "size": size,
		"memberRole": memberRole, "absence": absenceOf,
		"role": roleOf, "problems": findings.Problems, "steps": stepsOf, "sentence": sentence, "command": sanitize.Text,
		"stamp": func(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) },
		"clock": func(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05") + " UTC" },
	}
}

func parseLayouts() map[string]*template.Template {
	common := template.New("").Funcs(templateFuncs())
	template.Must(common.ParseFS(files, "templates/layout.html", "templates/parts.html"))
	pages, _ := fs.Glob(files, "templates/*.html")
	layouts := make(map[string]*template.Template)
	for _, file := range pages {
		own := template.Must(common.Clone())
		layouts[strings.TrimSuffix(path.Base(file), ".html")] = template.Must(own.ParseFS(files, file))
	}
	return layouts
}
