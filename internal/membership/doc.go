// Package membership has the constants about members that package cluster shares with the CLI and with the rules of
// "namesrv doctor". The types that describe members are in admin/api.
package membership
