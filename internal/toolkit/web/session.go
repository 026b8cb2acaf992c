package web

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// sessionLifetime is how long a cookie is valid after signing in.
const sessionLifetime = 30 * 24 * time.Hour

func sign(token, text string) string {
	mac := hmac.New(sha256.New, []byte(token))
	mac.Write([]byte(text))
	return hex.EncodeToString(mac.Sum(nil))
}

// Password returns the password that signs a viewer in to the web UI of a peer with the given admin token. It grants no
// other access and does not reveal the token, so signing in over plain HTTP does not expose the HTTP API. Browsers store
// it, so it must stay the same across releases.
func Password(token string) string {
	return "web-" + sign(token, "password for the web pages of namesrv")[:32]
}

// cookieName depends on the token, because browsers send a cookie to all ports of a host: peers on one host with
// different tokens must not overwrite each other's cookies. It depends on the Secure attribute, because browsers do not
// let a response over HTTP replace a secure cookie.
func cookieName(token string, isSecure bool) string {
	name := "namesrv-" + sign(token, "name of the session cookie")[:8]
	if !isSecure {
		name += "-http"
	}
	return name
}

// cookieValue returns the expiry in Unix seconds, and its HMAC with the token as the key. It permits reading the web
// pages and nothing else, and becomes invalid when the token changes. Peers store nothing, so a session survives a
// restart and works on every peer that has the same token.
func cookieValue(token string, expires int64) string {
	stamp := strconv.FormatInt(expires, 10)
	return stamp + "." + sign(token, "read the web pages of namesrv until "+stamp)
}

// mayRead reports whether a request has a valid cookie, or needs none.
func (p *Pages) mayRead(r *http.Request) bool {
	if p.Token == "" {
		return true
	}
	cookies := append(r.CookiesNamed(cookieName(p.Token, true)), r.CookiesNamed(cookieName(p.Token, false))...)
	return slices.ContainsFunc(cookies, p.isValid)
}

func (p *Pages) isValid(cookie *http.Cookie) bool {
	stamp, _, _ := strings.Cut(cookie.Value, ".")
	expires, err := strconv.ParseInt(stamp, 10, 64)
	isAuthentic := err == nil && hmac.Equal([]byte(cookie.Value), []byte(cookieValue(p.Token, expires)))
	return isAuthentic && time.Now().Unix() < expires
}

// setCookie begins a session in the browser.
func (p *Pages) setCookie(w http.ResponseWriter) {
	http.SetCookie(w, &http.Cookie{
		Name: cookieName(p.Token, p.HTTPS), Value: cookieValue(p.Token, time.Now().Add(sessionLifetime).Unix()),
		Path: "/", MaxAge: int(sessionLifetime.Seconds()), HttpOnly: true, SameSite: http.SameSiteStrictMode, Secure: p.HTTPS,
	})
}

// signedIn serves a page only to viewers who have signed in. All others get the sign-in form.
func (p *Pages) signedIn(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !p.mayRead(r) {
			p.promptForPassword(w, signInData{Next: r.URL.RequestURI(), Followed: r.Header.Get("Sec-Fetch-Site") == "cross-site"})
			return
		}
		next.ServeHTTP(w, r)
	})
}

// signInData is the content of the sign-in form.
type signInData struct {
	Peer  string // node ID of this peer
	Next  string // path of the page that the viewer wanted to see
	Wrong bool   // whether the viewer has entered a wrong password
	// Followed is set if the viewer has followed a link on another site. Browsers do not send the cookie with such a
	// request. The form then loads the page again, and the browser sends the cookie.
	Followed bool
}

func (p *Pages) promptForPassword(w http.ResponseWriter, d signInData) {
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

// isPassword reports whether text signs a viewer in. The admin token does too, because it grants more than the password.
func (p *Pages) isPassword(text string) bool {
	return hmac.Equal([]byte(text), []byte(Password(p.Token))) || hmac.Equal([]byte(text), []byte(p.Token))
}

// signIn exchanges the password for a cookie.
func (p *Pages) signIn(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, 16<<10)
	next := r.PostFormValue("next")
	if !strings.HasPrefix(next, "/") || strings.HasPrefix(next, "//") || strings.ContainsAny(next, "\\\t\r\n") {
		next = "/" // do not redirect to another site, even if the form contains its address
	}
	if p.Token != "" {
		if !p.isPassword(strings.TrimSpace(r.PostFormValue("token"))) {
			p.promptForPassword(w, signInData{Next: next, Wrong: true})
			return
		}
		p.setCookie(w)
	}
	http.Redirect(w, r, next, http.StatusSeeOther)
}

// signOut deletes the browser's cookies. A copy of a cookie stays valid until it expires or the token changes.
func (p *Pages) signOut(w http.ResponseWriter, r *http.Request) {
	for _, isSecure := range []bool{true, false} {
		for _, cookie := range r.CookiesNamed(cookieName(p.Token, isSecure)) {
			http.SetCookie(w, &http.Cookie{Name: cookie.Name, Path: "/", MaxAge: -1})
		}
	}
	http.Redirect(w, r, "/sign-in", http.StatusSeeOther)
}
