package guest

import (
	"fmt"
	"os/signal"
	"syscall"
	"testing"

	"github.com/cocache/cocache/tests/support/servicetest"
)

// beforeReboot is a file in which the first boot leaves its results for the second.
const beforeReboot = "before-reboot"

// testReboot reboots the guest under traffic. The guest starts its tests at each boot, so this function runs twice.
func testReboot(t *testing.T) {
	if exists(beforeReboot) {
		checkAfterReboot(t)
		return
	}
	run(t, "systemctl", "enable", "--now", "redis-server")
	startUnit(t, testedPackage)
	app.expectLoads(t, "module")

	stopping, stop := signal.NotifyContext(t.Context(), syscall.SIGTERM)
	defer stop()
	servicetest.WriteFile(t, ".", beforeReboot, "") // if this boot ends early, the next one fails
	lastWritten := app.writeUntilClosed(t, func() { run(t, "systemctl", "reboot") })
	<-stopping.Done()              // systemd stops the tests after the service
	signal.Ignore(syscall.SIGTERM) // so do the commands, which systemd would stop too
	expect(t, "the result of the stop", property(t, "Result"), "success")
	servicetest.WriteFile(t, ".", beforeReboot, fmt.Sprintln(t.Failed(), lastWritten))
	syscall.Exit(0) // without the cleanup, which would remove the package
}

func checkAfterReboot(t *testing.T) {
	var hasFailed bool
	var lastWritten string
	if _, err := fmt.Sscan(servicetest.ReadFile(t, beforeReboot), &hasFailed, &lastWritten); err != nil || hasFailed {
		t.Fatalf("the shutdown has failed, as the first boot's output shows (%v)", err)
	}
	logOnFailure(t, "journalctl", "--unit=cocache", "--lines=40", "--no-pager")
	eventually(t, "the service has started by itself", app.isReady)
	expect(t, "the last write before the reboot", app.must(t, "GET notes/keys/"+lastWritten, ""), "true")
	app.expectLoads(t, "module", "script")
}
