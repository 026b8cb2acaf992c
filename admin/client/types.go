package client

import "namesrv/admin/api"

// Other names for types of package api, which documents them.
type (
	Member         = api.Member
	Listener       = api.Listener
	JoinRequest    = api.JoinRequest
	Change         = api.Change
	Alone          = api.Isolation
	Cause          = api.Cause
	Setting        = api.Setting
	Finding        = api.Finding
	FindingObject  = api.Object
	AccessOverview = api.AccessOverview
	AccessState    = api.AccessState
	AccessPeer     = api.AccessPeer
	AccessBroker   = api.AccessBroker
	AccessAdmitted = api.AccessAdmitted
	AccessRefusal  = api.AccessRefusal
	AccessSighting = api.Sighting
	AccessCaller   = api.Caller
	AccessRole     = api.AccessRole
)
