//go:build system || long

package conformance

import (
	"fmt"
	"slices"
	"strings"
)

var settingCases = []scenario{
	// Known fault (apache/rocketmq#340, apache/rocketmq#8913): the displayed settings are not those in effect.
	{"settings", exclusive, settings},
	// Known fault (apache/rocketmq#7542, apache/rocketmq#1842): any client can change settings to invalid values.
	{"blacklist", exclusive, blackList},
	// Known fault (apache/rocketmq#11127): a mistake in the order configuration stops clients from updating their
	// routes.
	{"order", exclusive, orderTables},
	{"switches", exclusive, listSwitches},
	// Known fault (apache/rocketmq#288, apache/rocketmq#7052): a topic that its broker no longer has stays in the
	// routes forever.
	{"tabledelete", exclusive, deleteWithRegistration},
	{"waiting", exclusive, needWait},
}

// ofTheMachine lists the settings that contain paths and addresses. Their values differ between servers on the same
// machine, so the test does not compare them.
var ofTheMachine = []string{"rocketmqHome", "kvConfigPath", "configStorePath", "listenPort", "bindAddress"}

// stockKeys are the names of all settings that the Apache name server shows, except for those of its controller.
var stockKeys = []string{
	"bindAddress", "clientRequestThreadPoolNums", "clientRequestThreadPoolQueueCapacity", "clusterTest", "configBlackList",
	"configStorePath", "defaultThreadPoolNums", "defaultThreadPoolQueueCapacity", "deleteTopicWithBrokerRegistration",
	"enableAllTopicList", "enableControllerInNamesrv", "enableShutdownGracefully", "enableTopicList", "kvConfigPath", "listenPort",
	"needWaitForService", "notifyMinBrokerIdChanged", "orderMessageEnable", "productEnvName", "returnOrderTopicConfigToBroker",
	"rocketmqHome", "scanNotActiveBrokerInterval", "serverAsyncSemaphoreValue", "serverCallbackExecutorThreads",
	"serverChannelMaxIdleTimeSeconds", "serverNettyWorkerGroupEnable", "serverOnewaySemaphoreValue",
	"serverPooledByteBufAllocatorEnable", "serverSelectorThreads", "serverSocketBacklog", "serverSocketRcvBufSize",
	"serverSocketSndBufSize", "serverWorkerThreads", "shutdownWaitTimeSeconds", "supportActingMaster",
	"unRegisterBrokerQueueCapacity", "useEpollNativeSelector", "waitSecondsForService", "writeBufferHighWaterMark",
	"writeBufferLowWaterMark",
}

// querySettings requests all settings from the server and records them, so that the test compares them. The Apache name
// server does not have all settings of this name server. For the additional ones, querySettings records only the names,
// as a separate result.
func (r *run) querySettings(label string) {
	a := r.queryUnrecorded(query(getConfig))
	text := string(a.body)
	rows := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	var known, other []string
	for _, row := range rows {
		name, _, _ := strings.Cut(row, "=")
		switch {
		case slices.Contains(ofTheMachine, name):
			known = append(known, name+" is there")
		case slices.Contains(stockKeys, name), strings.HasPrefix(name, "unknownKey"):
			known = append(known, row)
		default:
			other = append(other, name)
		}
	}
	r.record(label, fmt.Sprintf("code %d, remark %s, fields %s, sorted %v, ends with a line end %v\n%s", a.Code, remarkText(a.Remark),
		fieldsText(a.Fields), slices.IsSorted(rows), strings.HasSuffix(text, "\n"), strings.Join(known, "\n")))
	r.record(label+": keys that the stock server does not have", strings.Join(other, " "))
}

// configureAll changes settings that belong to a single server. In a cluster, peers do not copy these settings from
// each other. Therefore, configureAll sends one request to each tested peer, like mqadmin.
func (r *run) configureAll(label, text string) {
	r.query(label, configure(text), rawHeader)
	if r.read != r.write {
		r.connFor(getConfig).call(configure(text))
	}
}

func settings(r *run) {
	r.querySettings("at the start")
	r.record("header of 319", plainHeader(r.queryUnrecorded(query(getConfig, "ignored", "x").with("y", "z"))))
	shared := func(label, text string) {
		r.query(label, configure(text), rawHeader)
		r.querySettings(label)
	}
	shared("keys of the whole cluster", "enableTopicList=false\nenableAllTopicList = false\nsupportActingMaster true\n")
	shared("more of them", "returnOrderTopicConfigToBroker=false\nnotifyMinBrokerIdChanged=true\ndeleteTopicWithBrokerRegistration=true\n")
	shared("back", "enableTopicList=true\nenableAllTopicList=TRUE\nsupportActingMaster=0\nreturnOrderTopicConfigToBroker=true\nnotifyMinBrokerIdChanged=\ndeleteTopicWithBrokerRegistration=false\n")
	set := func(label, text string) {
		r.configureAll(label, text)
		r.querySettings(label)
	}
	set("live keys", "needWaitForService=true\nwaitSecondsForService 46\n")
	set("and back again", "needWaitForService=false\nwaitSecondsForService=45\n")
	set("unknown keys", "unknownKey1=1\nunknownKey2=\nunknownKey3")
	set("unknown key with text", "unknownKey4=\\u4e2d\\t\\\\ and = : more")
	set("a number that is none", "waitSecondsForService=soon\nenableTopicList=true")
	set("a number with a blank behind", "waitSecondsForService=47 ")
	set("a number in hex", "waitSecondsForService=0x10")
	set("a number beyond an int", "waitSecondsForService=99999999999")
	set("a boolean that is none", "enableTopicList=maybe")
	set("true again", "enableTopicList=true")
	set("numbers out of range", "clientRequestThreadPoolQueueCapacity=-1\nscanNotActiveBrokerInterval=0\nenableTopicList=true")
	set("in range again", "clientRequestThreadPoolQueueCapacity=50000\nscanNotActiveBrokerInterval=500")
	set("text with blanks", "productEnvName=  center  ")
	set("comments and continued lines", "# a comment\n! another\n\nwaitSecondsForService=\\\n   4\\\n   5\n")
	set("the same key twice", "waitSecondsForService=1\nwaitSecondsForService=45")
	set("a key that is not live", "clientRequestThreadPoolNums=9\nserverSelectorThreads=4")
	set("and back", "clientRequestThreadPoolNums=8\nserverSelectorThreads=3")
	r.query("no body", configure(""), rawHeader)
	r.query("only a comment", configure("# nothing"))
	r.query("binary", configure("waitSecondsForService=45").as(vGo, true))
	r.query("text that cannot be read", configure("unknownKey5=\\uZZZZ"), rawHeader)
	r.query("part of it cannot be read", configure("waitSecondsForService=3\nunknownKey6=\\u12"))
	r.querySettings("at the end")
}

func blackList(r *run) {
	for _, text := range []string{"configBlackList=x", "configStorePath=/tmp/x", "kvConfigPath=/tmp/x", "rocketmqHome=/tmp/x",
		"kvConfigPath", "rocketmqHome=/tmp/x;id", "enableTopicList=false\nkvConfigPath=/tmp/x", "kvConfigPath=/tmp/x\nunknownKey7=1",
		"\\u006bvConfigPath=/tmp/x", " kvConfigPath : x"} {
		r.query(fmt.Sprintf("refused: %q", text), configure(text), rawHeader)
	}
	for _, text := range []string{"dataDir=/tmp/x", "join=x:1\norderMessageEnable=false", "adminTokenFile="} {
		r.query(fmt.Sprintf("own setting: %q", text), configure(text), rawHeader)
	}
	r.query("where to listen", configure("listenPort=9876"), rawHeader)
	r.query("ordered topics", configure("orderMessageEnable=true"), rawHeader)
	r.query("names are exact", configure("unknownKeyvConfigPath=1"))
	r.querySettings("nothing was applied")
}

func orderTables(r *run) {
	b := r.master("b").change(func(b *broker) { b.topics = r.names("t1", "t2", "t3", "t4") })
	keep := put(orderNamespace, r.name("kept"), "x:1")
	r.query("put another", keep)
	for topic, value := range map[string]string{"t1": b.name + ":8", "t2": "broker-a:4;broker-b", "t3": ""} {
		r.queryUnrecorded(put(orderNamespace, r.name(topic), value))
	}
	look := func(label string) {
		for _, topic := range []string{"t1", "t2", "t3", "t4"} {
			r.query(label+": "+topic, route(r.name(topic)))
		}
		r.query(label+": legacy t1", route(r.name("t1")).as(vGo, false), rawBody)
		r.query(label+": t1 in a zone", route(r.name("t1")).with("__ZONE_MODE", "true").with("__ZONE_NAME", "z"))
		r.query(label+": 103", b.register())
		r.query(label+": 103 of a slave", b.as(1, r.addr(2)).register())
		r.query(label+": 103 refused", r.master("x").having(r.names("t1")...).register())
	}
	r.query("103", b.register())
	look("in routes")
	r.query("deleted", remove(orderNamespace, r.name("t1")))
	look("deleted")
	r.query("not to brokers", configure("returnOrderTopicConfigToBroker=false"))
	look("not to brokers")
	r.query("to brokers again", configure("returnOrderTopicConfigToBroker=true"))
	r.query("list", list(orderNamespace))
}

func listSwitches(r *run) {
	b := r.master("b")
	r.query("103", b.register())
	look := func(label string) {
		for _, code := range []int{allTopics, unitTopics, unitSubTopics, unitSubUnunit, systemTopics, clusterInfo} {
			r.query(fmt.Sprint(label, ": ", code), query(code), rawHeader)
		}
		r.query(label+": 224", query(topicsByCluster, "cluster", b.cluster), rawHeader)
		r.query(label+": 105", route(r.name("t1")))
	}
	r.query("all off", configure("enableAllTopicList=false"))
	look("all off")
	r.query("lists off", configure("enableTopicList=false"))
	look("lists off")
	r.query("all on", configure("enableAllTopicList=true"))
	look("all on")
	r.query("lists on", configure("enableTopicList=true"))
	look("lists on")
}

func deleteWithRegistration(r *run) {
	b := r.master("b").change(func(b *broker) { b.topics = r.names("t1", "t2", "t3") }).withBuiltIn()
	other := r.master("o").change(func(b *broker) { b.addr, b.topics = r.addr(2), r.names("t3", "t4") }).withBuiltIn()
	look := func(label string) {
		for _, topic := range []string{"t1", "t2", "t3", "t4"} {
			r.query(label+": "+topic, route(r.name(topic)))
		}
	}
	// Register twice, because this name server deletes a topic only after a complete cycle without it.
	twice := func(label string, b broker) {
		r.query(label, b.register())
		r.query(label+", repeated", b.register())
	}
	r.query("103", b.register())
	r.query("103 of another", other.register())
	r.query("on", configure("deleteTopicWithBrokerRegistration=true"))
	look("before")
	twice("fewer topics, equal version", b.having(r.names("t1", "t2")...).withBuiltIn())
	r.queryUntil("t3 is dropped", route(r.name("t3")), lacks(b.addr))
	look("equal version")
	r.query("a slave's", b.as(1, r.addr(3)).having(r.names("t2", "t4")...).withBuiltIn().register())
	look("a slave's")
	twice("one topic", b.at(v(2)).having(r.names("t1")...))
	look("one topic")
	static := b.at(v(3)).having(r.names("t2", "t3")...).withBuiltIn()
	static.statics = []staticTopic{{r.name("t2"), 1, map[string]int{"0": 0}}}
	r.query("with a static topic", static.register())
	look("with a static topic")
	twice("the other without t3", other.at(v(2)).having(r.names("t4", "t5")...).withBuiltIn())
	r.queryUntil("t3 of the other is dropped", route(r.name("t3")), lacks(other.addr))
	look("the other without t3")
	twice("no topics", b.at(v(4)).having())
	look("no topics")
	r.query("off", configure("deleteTopicWithBrokerRegistration=false"))
	r.query("all topics", b.at(v(5)).register())
	r.query("fewer again", b.at(v(6)).having(r.names("t1", "t2")...).withBuiltIn().register())
	look("off")
}

func needWait(r *run) {
	b := r.master("b")
	r.query("103", b.register())
	r.configureAll("on", "needWaitForService=true\nwaitSecondsForService=3600")
	for _, form := range []form{{vGo, false}, {vNew, false}, {vNew, true}} {
		r.query("105 "+form.String(), route(r.name("t1")).as(form.version, form.binary), rawHeader)
		r.query("105 of no topic "+form.String(), route("none").as(form.version, form.binary))
	}
	r.query("105 in a zone", route(r.name("t1")).with("__ZONE_MODE", "true").with("__ZONE_NAME", "z"))
	r.query("106", query(clusterInfo))
	r.query("901", b.group())
	r.query("103 meanwhile", b.at(v(2)).register())
	r.query("101", get("none", "none"))
	r.configureAll("waited long enough", "waitSecondsForService=0")
	r.query("105 again", route(r.name("t1")))
	r.configureAll("off", "needWaitForService=false\nwaitSecondsForService=45")
	r.query("105 at last", route(r.name("t1")))
}
