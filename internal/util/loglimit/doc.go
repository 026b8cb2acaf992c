// Package loglimit limits how many log lines clients and peers can cause.
package loglimit
