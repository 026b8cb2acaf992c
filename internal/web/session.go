package web

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"strings"
)

// sessionDays is how long a browser keeps its cookie.
const sessionDays = 30

// session returns the name and the value of the cookie for a token. The value is an HMAC with the token as its key. It
// permits reading the web pages and nothing else, and becomes invalid when the token changes.
//
// Browsers send a cookie to all ports of a host. Therefore the name depends on the token, too: peers on one host with
// different tokens do not overwrite each other's cookies.
func session(token string) (name, value string) {
	mac := hmac.New(sha256.New, []byte(token))
	mac.Write([]byte("read the web pages of namesrv"))
	sum := hex.EncodeToString(mac.Sum(nil))
	return "namesrv-" + sum[:8], sum[8:]
}

// signedIn serves a page only to viewers who have entered the token. All others get a form that asks for the token.
func (p *Pages) signedIn(next http.Handler) http.Handler {
	if p.Token == "" {
		return next
	}
	name, value := session(p.Token)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		cookie, err := r.Cookie(name)
		if err != nil || !hmac.Equal([]byte(cookie.Value), []byte(value)) {
			p.promptForToken(w, signInData{Next: r.URL.RequestURI(), Followed: r.Header.Get("Sec-Fetch-Site") == "cross-site"})
			return
		}
		next.ServeHTTP(w, r)
	})
}

// signInData is the content of the form that asks for the token.
type signInData struct {
	Peer  string // node ID of this peer
	Next  string // path of the page that the viewer wanted to see
	Wrong bool   // whether the viewer has entered a wrong token
	// Followed is set if the viewer has followed a link on another site. Browsers do not send the cookie with such a
	// request. The form then loads the page again, and the browser sends the cookie.
	Followed bool
}

func (p *Pages) promptForToken(w http.ResponseWriter, d signInData) {
	d.Peer = p.NodeID
	render(http.StatusUnauthorized, &pageContent{layout: "sign-in", Title: "Sign in", Data: d}).write(w)
}

// refuseOrigin explains why a form failed the origin check. Over plain HTTP, browsers send Sec-Fetch-Site only to
// localhost, so the check compares Origin with Host. That fails behind a proxy that rewrites Host, as nginx does by
// default.
func refuseOrigin(w http.ResponseWriter, r *http.Request) {
	why := "The form was sent from another site. Open the web UI directly, and sign in there."
	if r.Header.Get("Sec-Fetch-Site") == "" {
		why = fmt.Sprintf("The form was sent from %s, but the request's Host header is %s. A reverse proxy must pass "+
			"on the browser's Host header, including the port. In nginx, add: proxy_set_header Host $http_host;",
			r.Header.Get("Origin"), r.Host)
	}
	render(http.StatusForbidden, message("Cross-origin request refused", why)).write(w)
}

// signIn exchanges the token for a cookie.
func (p *Pages) signIn(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, 16<<10)
	next := r.PostFormValue("next")
	if !strings.HasPrefix(next, "/") || strings.HasPrefix(next, "//") || strings.ContainsAny(next, "\\\t\r\n") {
		next = "/" // do not redirect to another site, even if the form contains its address
	}
	if p.Token != "" {
		if !hmac.Equal([]byte(strings.TrimSpace(r.PostFormValue("token"))), []byte(p.Token)) {
			p.promptForToken(w, signInData{Next: next, Wrong: true})
			return
		}
		name, value := session(p.Token)
		http.SetCookie(w, &http.Cookie{Name: name, Value: value, Path: "/", MaxAge: sessionDays * 24 * 3600,
			HttpOnly: true, SameSite: http.SameSiteStrictMode, Secure: p.HTTPS})
	}
	http.Redirect(w, r, next, http.StatusSeeOther)
}
