// Paho for Go as a worker (docs/reference/clients.md#workers). Arguments: port, keep-alive.
// workers_test.py describes the jobs.
package main

import (
	"fmt"
	"os"
	"strings"
	"time"

	mqtt "github.com/eclipse/paho.mqtt.golang"
)

func work(_ mqtt.Client, message mqtt.Message) {
	job := string(message.Payload())
	words := strings.Fields(job)
	fmt.Println("began", job)
	duration, _ := time.ParseDuration(words[2] + "ms")
	time.Sleep(duration)
	switch words[0] {
	case "fatal":
		os.Exit(1)
	case "good":
		fmt.Println("done", job)
		message.Ack()
	}
}

func main() {
	keepAlive, _ := time.ParseDuration(os.Args[2] + "s")
	options := mqtt.NewClientOptions().AddBroker("tcp://127.0.0.1:" + os.Args[1]).
		SetKeepAlive(keepAlive).SetConnectRetry(true).
		SetAutoAckDisabled(true).
		SetOrderMatters(false). // a goroutine for each job, so that the client goes on reading
		SetOnConnectHandler(func(client mqtt.Client) {
			client.Subscribe("$share/jobs/jobs/#", 1, work)
		})
	mqtt.NewClient(options).Connect()
	select {}
}
