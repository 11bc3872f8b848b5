#!/usr/bin/env python3
"""Follows the manual's steps for systemd on three running machines of machine.sh. The argument is their folder."""
from machines import MACHINES, hand_out_release, machine, on
from steps import attempt, block_of, expect_equal, expect_failure, run, succeeds, wait_until

DISK = "/var/lib/private/coordination"

# The disk is a bind mount, which waits while the file /srv/late exists.
ADD_DISK = f"""
printf '%s\\n' [Unit] DefaultDependencies=no [Service] Type=oneshot RemainAfterExit=yes \\
  'ExecStart=sh -c "while [ -e /srv/late ]; do sleep 1; done"' >/etc/systemd/system/disk.service
mkdir -p /srv/disk/lost+found
echo /srv/disk {DISK} none bind,nofail,x-systemd.requires=disk.service >/etc/fstab"""

UNINSTALL = f"""set +e; systemctl disable --now coordination; umount {DISK}; : >/etc/fstab
rm -rf /{{opt,etc,usr/local/bin,var/lib,var/lib/private,etc/systemd/system}}/coordination* /srv/{{disk,late}} test.backup"""


def manual(text: str) -> str:
    return block_of("operate/deployment.md", text)


def install() -> None:
    hand_out_release()
    run(on(2, ADD_DISK))
    for number in MACHINES:
        run(on(number, manual("/opt/coordination")))
        run(on(number, manual("SERVER_ID=1").replace("SERVER_ID=1", f"SERVER_ID={number}")))
        run(on(number, manual("LoadCredential=secret")))
        run(on(number, manual("enable --now")))
    run(on(1, manual("founding")))


def wait_for_ensemble() -> None:
    wait_until("the ensemble is healthy", lambda: succeeds(on(2, "coordination ensemble status")))


def check() -> None:
    wait_for_ensemble()
    run(on(1, "coordination create /before kept; coordination backup test.backup --digest super:PASSWORD"))
    run(on(1, "curl -fsS 10.0.0.3:7000/metrics"))
    backups = "ls /var/lib/coordination-backups/*.backup"
    wait_until("the leader has written a backup", lambda: any(succeeds(on(number, backups)) for number in MACHINES))

    run(on(2, "systemctl kill --kill-whom main --signal KILL coordination"))
    wait_for_ensemble()
    expect_equal("1", run(on(2, "systemctl show -P NRestarts coordination")))

    run(on(2, "touch /srv/late"))
    run(machine("reboot", 2))
    # Only the disk can delay the service after these targets.
    targets = on(2, "systemctl is-active basic.target network-online.target")
    wait_until("the machine has booted", lambda: attempt(targets).stdout.split() == ["active", "active"])
    expect_equal("inactive", run(on(2, "sleep 3; systemctl show -P ActiveState coordination")))
    run(on(2, "rm /srv/late"))
    wait_for_ensemble()
    expect_equal("kept", run(on(2, "coordination get /before")))
    expect_equal("success", run(on(2, "systemctl stop coordination; systemctl show -P Result coordination")))


def check_defaults() -> None:
    """Root administers a standalone silo that has no superuser, although the unit hides /tmp."""
    run(on(2, "rm -r /etc/coordination/options.env /srv/disk/*; systemctl start coordination"))
    wait_until("the silo serves", lambda: succeeds(on(2, "coordination ls /")))
    run(on(2, "coordination backup test.backup && curl -fsS -L -c /tmp/cookies -o /dev/null $(coordination console-link)"))
    expect_failure(on(2, "runuser -u nobody -- coordination restrict"), "as the silo's user or as root")


def main() -> None:
    try:
        install()
        check()
        check_defaults()
    except Exception:
        for number in MACHINES:
            print(attempt(on(number, "journalctl -n 40 -u coordination")).stdout)
        raise
    finally:
        for number in MACHINES:
            attempt(on(number, UNINSTALL))


if __name__ == "__main__":
    main()
