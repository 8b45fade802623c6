// An ESXi host, simulated by govmomi. It prints its address, and ends with its standard input. Its datastores are folders in $TMPDIR.
package main

import (
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net/url"
	"os"

	"github.com/vmware/govmomi/simulator"
)

func main() {
	model := simulator.ESX()
	model.Machine = 4
	model.Datastore = 2
	model.Autostart = false
	if err := model.Create(); err != nil {
		log.Fatal(err)
	}
	model.Service.TLS = new(tls.Config)
	model.Service.Listen = &url.URL{Host: "127.0.0.1:0", User: url.UserPassword("root", os.Getenv("PASSWORD"))}
	fmt.Println(model.Service.NewServer().URL.Host)
	io.Copy(io.Discard, os.Stdin)
}
