package store

import (
	"namesrv/fsm"
	"namesrv/fsm/views"
	"namesrv/remoting"
)

// AddressViewOf returns the name of a client's address view, or "" if it gets the registered addresses.
func AddressViewOf(state *fsm.State, c *remoting.Conn) string {
	return state.Views().Select(c.Listener(views.Default), c.IP())
}
