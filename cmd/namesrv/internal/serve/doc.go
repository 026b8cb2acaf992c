// Package serve is the command "namesrv server". It turns flags, environment variables and the property file into a
// config.Config and calls server.Run.
package serve
