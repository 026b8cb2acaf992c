package main

import (
	"cmp"
	"fmt"
	"maps"
	"strconv"
	"strings"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/internal/util/input"
	"namesrv/internal/util/properties"
)

// brokerConfig turns the arguments of scripts/mqbroker into the configuration of a broker, without its folder.
func brokerConfig(args []string) (config rocketmq.BrokerConfig, err error) {
	if !strings.Contains(args[0], ":") || strings.Contains(args[0], "=") { // such as --help
		return config, errUsage
	}
	settings, err := brokerSettings(args[1:])
	if err != nil {
		return config, err
	}
	for key := range settings {
		// A broker that opens a part of a real broker's store beside its own empty parts can destroy that store.
		if strings.HasPrefix(key, "storePath") {
			return config, fmt.Errorf("remove the setting %s: the trial broker keeps its messages in a temporary folder", key)
		}
	}
	if port, ok := settings["listenPort"]; ok {
		if config.Port, err = strconv.Atoi(port); err != nil || config.Port < 3 || config.Port > 65534 {
			return config, fmt.Errorf("listenPort=%s: use a number from 3 to 65534; the broker also listens two ports below and one above", port)
		}
	}
	config.NameServers = input.List(args[0])
	config.Name, config.Host = cmp.Or(settings["brokerName"], "broker-a"), settings["brokerIP1"]
	for _, key := range []string{"namesrvAddr", "brokerName", "brokerIP1", "listenPort"} { // config has fields for these
		delete(settings, key)
	}
	config.Properties = []string{strings.TrimSuffix(string(properties.Format(settings)), "\n")}
	return config, nil
}

// brokerSettings reads the arguments [NAME] [-c FILE] [KEY=VALUE...], in any order.
func brokerSettings(args []string) (map[string]string, error) {
	settings := map[string]string{"timerWheelEnable": "true"} // without the timer wheel, a broker cannot delete a topic
	given := map[string]string{}
	for i := 0; i < len(args); i++ {
		key, value, assigns := strings.Cut(args[i], "=")
		switch {
		case args[i] == "-c" && i+1 < len(args):
			i++
			file, err := properties.ReadFile(args[i])
			if err != nil {
				return nil, err
			}
			for _, line := range file.Lines {
				settings[line.Key] = line.Value
			}
		case key == "" || strings.HasPrefix(key, "-"):
			return nil, errUsage
		case assigns:
			given[key] = value
		case given["brokerName"] == "":
			given["brokerName"] = key
		default:
			return nil, errUsage
		}
	}
	maps.Copy(settings, given)
	return settings, nil
}
