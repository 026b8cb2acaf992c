// Package webui tests the web pages of the name server in a real browser.
package webui
