package rocketmq

import (
	"crypto/rand"
	"strconv"
	"time"
)

// Request codes with which clients store and read messages at a broker.
const (
	codeSendMessage = 10
	codeViewMessage = 33
)

// SendMessage returns a request that stores a message in the first queue of a topic. The response contains the ID of the
// message, see [ViewMessage].
func SendMessage(topic, body string) *Frame {
	return &Frame{Code: codeSendMessage, Version: v550Ordinal, Body: []byte(body), Fields: map[string]string{
		"producerGroup": "test", "topic": topic, "defaultTopic": "TBW102", "defaultTopicQueueNums": "8", "queueId": "0", "sysFlag": "0",
		"bornTimestamp": strconv.FormatInt(time.Now().UnixMilli(), 10), "flag": "0",
	}}
}

// SendTypedMessage returns a request that sends a NORMAL, FIFO, DELAY or TRANSACTION message through a [Proxy] to the
// named broker group. A transactional message is only prepared, not committed.
func SendTypedMessage(broker, topic, messageType string) *Frame {
	f := SendMessage(topic, messageType)
	properties := "UNIQ_KEY\x01" + rand.Text() + "\x02"
	switch messageType {
	case "FIFO":
		properties += "__SHARDINGKEY\x01key\x02"
	case "DELAY":
		properties += "DELAY\x011\x02"
	case "TRANSACTION":
		properties += "TRAN_MSG\x01true\x02PGROUP\x01test\x02"
		f.Fields["sysFlag"] = "4" // TRANSACTION_PREPARED_TYPE
	}
	f.Fields["bname"], f.Fields["properties"] = broker, properties
	return f
}

// ViewMessage returns a request for a stored message. The body of the response contains the body of the message. A
// message ID ends with the position of the message in the log of the master. The slaves store the message at the same
// position, so they can answer the request, too.
func ViewMessage(topic, id string) *Frame {
	const address = 16 // a message ID begins with the address of the broker, as 16 hexadecimal digits
	position, _ := strconv.ParseInt(id[min(address, len(id)):], 16, 64)
	return &Frame{Code: codeViewMessage, Version: v550Ordinal, Fields: map[string]string{"topic": topic, "offset": strconv.FormatInt(position, 10)}}
}
