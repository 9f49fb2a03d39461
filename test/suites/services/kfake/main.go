// Runs franz-go's fake cluster on the loopback interface, and prints its addresses. Each line on the standard input
// elects new leaders, and the end of the input stops the cluster.
package main

import (
	"bufio"
	"fmt"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kfake"
)

func main() {
	cluster := kfake.MustCluster(kfake.NumBrokers(3), kfake.SeedTopics(4, "orders"))
	defer cluster.Close()
	fmt.Println(strings.Join(cluster.ListenAddrs(), ","))
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		cluster.ShufflePartitionLeaders()
	}
}
