// Package admin serves the HTTP port of a peer: a JSON API for administrators, health checks, metrics, and a list of
// name server addresses for brokers and clients. The JSON types are in admin/api, and the client is in admin/client.
//
// The package knows neither Raft nor the RocketMQ protocol. It declares what it needs as the interfaces [Cluster] and
// [Tables]. It never retries a change: if an answer is lost, the caller must read the value to find out what happened.
//
// # API
//
// Each name is one segment of the path, with escapes: the key a/b in the namespace %RETRY%g is
// /v1/kv/%25RETRY%25g/a%2Fb. A body is one JSON object. Unknown fields are refused. An error has a matching HTTP status and
// the body {"error": text, "kind": word}, see [api.Kind]. An answer that may be outdated, because the peer has no leader, has
// the header Namesrv-Unconfirmed: true.
//
//	GET    /v1/members                    all members of the name server cluster
//	POST   /v1/members                    {"id", "address", "replace", "replica"}: adds a peer
//	DELETE /v1/members/{id}?force=        removes a member
//	POST   /v1/members/{id}/promote       gives a replica a vote
//	POST   /v1/members/{id}/demote        makes a member a replica
//	POST   /v1/leader                     {"to": id, or "" for any member}: transfers leadership
//	GET    /v1/status                     status of this peer
//	GET    /v1/health                     whether the cluster works and would survive the loss of a member
//	GET    /v1/findings                   problems that "namesrv doctor" shows
//	GET    /v1/events?after=&since=&topic=&broker=&kind=&limit=  history of changes, also as server-sent events
//	GET    /v1/access                     access policy, and the callers that the peers have seen
//	PUT    /v1/access                     replace the access policy: {"policy", "force"}
//	DELETE /v1/access                     remove the access policy
//	GET    /v1/views                      address views, with the address of each broker
//	GET    /v1/views/{view}/topics/{topic}/route  route of a topic in a view
//	PUT    /v1/views/{view}/{key}         {"value": text}: sets an entry; the key is an address, a pattern or "from"
//	DELETE /v1/views/{view}/{key}         removes an entry
//	DELETE /v1/views/{view}               removes all entries of a view
//	GET    /v1/config                     settings: [{"name", "value", "after_restart", "shared"}]
//	PATCH  /v1/config                     {name: value, …}: changes settings
//	GET    /v1/snapshot                   a backup of tables and settings, in binary form
//	PUT    /v1/snapshot?cluster=&force=   replaces tables and settings by those of a backup
//	GET    /v1/snapshot/restore           {"restored", "running", "bytes"}: the last restore, and the one that runs at this peer
//	GET    /v1/kv                         all keys of all namespaces
//	GET    /v1/kv/{ns}                    all keys of a namespace
//	GET    /v1/kv/{ns}/{key}              one value
//	PUT    /v1/kv/{ns}/{key}              {"value": text}: stores a value
//	DELETE /v1/kv/{ns}/{key}              removes a key
//	GET    /v1/topics                     sorted names of all topics
//	GET    /v1/topics/{topic}/route       route of a topic as standard JSON
//	DELETE /v1/topics/{topic}?cluster=    removes a topic from one RocketMQ cluster, or from all
//	GET    /v1/clients?topic=             clients that have asked for the route of a topic, or for any route
//	GET    /v1/unknown-topics             clients that have asked for topics that do not exist
//	GET    /v1/unused-topics?period=168h  topics for which no client has asked within a period
//	GET    /v1/brokers                    registered brokers, one entry for each address
//	DELETE /v1/brokers/{address}?broker=  removes and returns the registrations of an address
//	POST   /v1/brokers/{name}/wipe-write  removes the write permission of a broker: {"count": number of its topics}
//	POST   /v1/brokers/{name}/add-write   gives a broker its write permission back: {"count": number of its topics}
//	GET    /v1/replicas                   broker groups whose master the controller elects
//	POST   /v1/replicas/{name}/master/{id}  makes a broker the master of its group
//	DELETE /v1/replicas/{name}?id=&id=    removes brokers from a group, or the whole group
//	POST   /v1/brokers/{name}/drain       stops new messages to a broker: {"index": log index for writers}
//	POST   /v1/brokers/{name}/undrain     ends the effect of drain
//	POST   /v1/brokers/{name}/restore-topics  creates the lost topics of a broker again: {"created", "left"}
//	POST   /v1/brokers/{name}/forget-topics   forgets the lost topics of a broker: {"count": their number}
//	GET    /v1/brokers/{name}/writers?drained=INDEX  how many clients can still send messages to a drained broker
//
// # Access
//
// If a token is configured, /v1 requires the header "Authorization: Bearer TOKEN". Otherwise all paths accept only requests
// to a loopback name of this machine. In both cases /v1 refuses requests that a browser sends for pages of other sites.
// Health checks, metrics and the address list under /rocketmq never require the token. They contain no names of topics,
// keys or brokers.
//
// # Concurrency
//
// The handler may be used from any goroutine. Implementations of Cluster and Tables must allow that, too.
package admin
