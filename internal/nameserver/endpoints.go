package nameserver

import (
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// endpoint says how one request code is served. Most need only the first two fields: [Service.serve] then applies
// the time limit and all other rules.
type endpoint struct {
	need   needFunc
	handle remoting.Handler
	pool   *remoting.Pool // nil means Pools.Default

	inline remoting.InlineHandler // see remoting.Processor.Inline
	leased remoting.InlineHandler // see remoting.Processor.Early

	timing       timeoutPolicy
	isQuery      bool // see remoting.Processor.Query
	isOrdered    bool // see remoting.Processor.Ordered
	isSignOfLife bool // its arrival counts as activity of the broker, even if it is never handled
	// needsNoLeader lets a restarted peer check the request against its last known policy, because brokers depend on
	// the response. The store checks it again before writing to the log.
	needsNoLeader bool
	// isFenced means that epochs make a late write harmless, so it is sent even if its administrator has disconnected.
	isFenced bool
}

// timeoutPolicy says how long a request may take, and what happens if this process reads it right after a pause.
type timeoutPolicy int

const (
	refuseAfterPause timeoutPolicy = iota // reply.RequestLimit applies
	pingAfterPause                        // likewise, but the request is served if its broker is still waiting
	ownTiming                             // the handler decides
)

// endpoints returns all supported requests.
func (s *Service) endpoints(pools Pools) map[protocol.Code]endpoint {
	brokers, controls := s.registrations, s.Controller.All()
	units := s.unitTopics("unit", isUnit)
	unitSubs := s.unitTopics("subscribed by units", hasUnitSub)
	onlyUnitSubs := s.unitTopics("only subscribed by units", hasOnlyUnitSub)
	wipeWrite := s.permissionChange("wipe write permission", "wipeTopicCount", s.WipeWrite)
	addWrite := s.permissionChange("add write permission", "addTopicCount", s.AddWrite)
	return map[protocol.Code]endpoint{
		// Clients
		protocol.GetRouteInfoByTopic: {
			need: anyReader, handle: s.routes.Query, pool: pools.Routes, inline: s.routes.Inline, leased: s.routes.Leased,
			isQuery: !s.LocalReads, timing: ownTiming,
		},
		protocol.GetKVConfig:                  {need: anyReader, handle: s.getKV, inline: s.getKVInline, isQuery: true},
		protocol.GetBrokerMemberGroup:         {need: anyReader, handle: s.memberGroup},
		protocol.GetKVListByNamespace:         {need: anyReader, handle: s.listKV, pool: pools.Lists},
		protocol.GetBrokerClusterInfo:         {need: anyReader, handle: s.clusterInfo, pool: pools.Lists},
		protocol.GetAllTopicList:              {need: anyReader, handle: s.allTopics, pool: pools.Lists},
		protocol.GetTopicsByCluster:           {need: anyReader, handle: s.topicsByCluster, pool: pools.Lists},
		protocol.GetSystemTopicList:           {need: anyReader, handle: s.systemTopics, pool: pools.Lists},
		protocol.GetUnitTopicList:             {need: anyReader, handle: units, pool: pools.Lists},
		protocol.GetHasUnitSubTopicList:       {need: anyReader, handle: unitSubs, pool: pools.Lists},
		protocol.GetHasUnitSubUnunitTopicList: {need: anyReader, handle: onlyUnitSubs, pool: pools.Lists},

		// Brokers
		protocol.RegisterBroker: {
			need: theBroker, handle: brokers.Register,
			timing: ownTiming, isOrdered: true, isSignOfLife: true, needsNoLeader: true,
		},
		protocol.UnregisterBroker: {
			need: theBroker, handle: brokers.Unregister,
			isOrdered: true, needsNoLeader: true,
		},
		protocol.BrokerHeartbeat: {
			need: theBroker, handle: brokers.Heartbeat, inline: brokers.HeartbeatInline,
			timing: ownTiming, isSignOfLife: true, needsNoLeader: true,
		},
		protocol.QueryDataVersion: {
			need: theBroker, handle: brokers.QueryDataVersion, inline: brokers.QueryDataVersionInline,
			isSignOfLife: true,
		},
		protocol.RegisterTopicInNamesrv: {
			need: theBrokersOfQueues, handle: s.registerTopic,
			timing: pingAfterPause, needsNoLeader: true,
		},

		// Administrators
		protocol.PutKVConfig:           {need: anAdmin, handle: s.putKV},
		protocol.DeleteKVConfig:        {need: anAdmin, handle: s.deleteKV},
		protocol.DeleteTopicInNamesrv:  {need: anAdmin, handle: s.deleteTopic},
		protocol.UpdateNamesrvConfig:   {need: anAdmin, handle: s.updateConfig},
		protocol.GetNamesrvConfig:      {need: aReadingAdmin, handle: s.getConfig},
		protocol.WipeWritePermOfBroker: {need: anAdmin, handle: wipeWrite},
		protocol.AddWritePermOfBroker:  {need: anAdmin, handle: addWrite},

		// The controller
		protocol.AlterSyncStateSet:  {need: theBroker, handle: controls[protocol.AlterSyncStateSet]},
		protocol.ControllerRegister: {need: theBroker, handle: controls[protocol.ControllerRegister]},
		protocol.GetReplicaInfo:     {need: theBroker, handle: controls[protocol.GetReplicaInfo]},
		protocol.GetNextBrokerID:    {need: theBroker, handle: controls[protocol.GetNextBrokerID]},
		protocol.ApplyBrokerID:      {need: theBroker, handle: controls[protocol.ApplyBrokerID]},
		protocol.ElectMaster:        {need: theElector, handle: controls[protocol.ElectMaster], isFenced: true},
		protocol.GetControllerMetadata: {
			need: brokerOrAdmin, handle: controls[protocol.GetControllerMetadata], needsNoLeader: true,
		},
		protocol.GetSyncStateData:       {need: anAdmin, handle: controls[protocol.GetSyncStateData], pool: pools.Lists},
		protocol.CleanBrokerData:        {need: anAdmin, handle: controls[protocol.CleanBrokerData]},
		protocol.UpdateControllerConfig: {need: anAdmin, handle: s.Controller.IfEnabled(s.updateConfig)},
		protocol.GetControllerConfig:    {need: aReadingAdmin, handle: s.Controller.IfEnabled(s.getConfig)},
	}
}

func isUnit(flags int32) bool         { return flags&unitFlag != 0 }
func hasUnitSub(flags int32) bool     { return flags&unitSubFlag != 0 }
func hasOnlyUnitSub(flags int32) bool { return hasUnitSub(flags) && !isUnit(flags) }
