// Package webui tests the web pages of the name server in a real browser.
//
// To get screenshots of the degraded states, at desktop and phone width, set NAMESRV_SCREENSHOTS to a directory.
package webui
