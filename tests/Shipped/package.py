#!/usr/bin/env python3
"""Replaces Debian's package zookeeperd by the manual's steps, on three running machines of machine.sh.

The argument is their folder. The servers 1 and 2 get the commands unchanged. Server 3 requires a login by flags in
/etc/default/zookeeper.
"""
from machines import MACHINES, hand_out_release, machine, on
from steps import attempt, block_of, expect, expect_equal, expect_failure, run, succeeds, wait_until

PAGE = "migrate/moving.md"
INSTALL = block_of(PAGE, "tar -xzf")
CHECK = block_of(PAGE, "runuser")
REPLACE = block_of(PAGE, "ExecStart=")
ROLL_BACK = block_of(PAGE, "rm /etc/systemd")

FLAGS = "-Dzookeeper.sessionRequireClientSASLAuth=true -Djava.security.auth.login.config=/etc/zookeeper/jaas.conf " \
    "-Dzookeeper.authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider"
LOST_FLAG = "/etc/default/zookeeper sets sessionRequireClientSASLAuth"
LOGIN = "--sasl reader:password"
ACCESS_DENIED = 5

CONFIGURE = """
sed -i 's|^dataDir=.*|dataDir=/var/lib/zookeeper|' /etc/zookeeper/conf/zoo.cfg
for id in 1 2 3; do echo "server.$id=10.0.0.$id:2888:3888"; done >>/etc/zookeeper/conf/zoo.cfg
hostname | tr -dc 0-9 >/etc/zookeeper/conf/myid"""

REQUIRE_LOGIN = f"""
echo 'Server {{ org.apache.zookeeper.server.auth.DigestLoginModule required user_reader="password"; }};' >/etc/zookeeper/jaas.conf
echo 'JAVA_OPTS="{FLAGS}"' >>/etc/default/zookeeper"""

UNINSTALL = """set +e; systemctl stop writer zookeeper; systemctl disable zookeeper; systemctl reset-failed
sed -i '/^server[.]/d; /^4lw/d' /etc/zookeeper/conf/zoo.cfg; sed -i /SASL/d /etc/default/zookeeper
rm -rf /{opt,usr/local/bin,var/lib/zookeeper}/coordination /var/lib/zookeeper/version-2 /etc/zookeeper/{secret,jaas.conf} \\
  /etc/systemd/system/zookeeper.service.d acknowledged
systemctl daemon-reload"""


def tool(number: int, arguments: str) -> str:
    return on(number, f"coordination {arguments} {LOGIN if number == 3 else ''}")


def wait_for_service(*numbers: int) -> None:
    for number in numbers:
        wait_until(f"server {number} serves", lambda: succeeds(tool(number, "ls /")))


def read_unit(number: int, name: str) -> str:
    return run(on(number, f"systemctl show -P {name} zookeeper"))


def wait_for_message(number: int, text: str) -> None:
    """Reads only the output of the unit's current process."""
    journal = on(number, "journalctl _SYSTEMD_INVOCATION_ID=$(systemctl show -P InvocationID zookeeper)")
    wait_until(f"server {number} logs '{text}'", lambda: text in attempt(journal).stdout)


def expect_program(number: int, name: str) -> None:
    """The other program must have stopped."""
    expect_equal(["zookeeper", name], run(on(number, "ps -C java,coordination -o user:20=,comm=")).split())


def read_acknowledged() -> list[str]:
    expect(succeeds(on(1, "systemctl is-active writer")), "the client has failed")
    return attempt(on(1, "cat acknowledged")).stdout.split()


def wait_for_writes() -> None:
    count = len(read_acknowledged())
    wait_until("the client writes in its first session", lambda: len(read_acknowledged()) > count + 10)


def start_zookeeper() -> None:
    hand_out_release()
    run(on(3, REQUIRE_LOGIN))
    for number in MACHINES:
        run(on(number, f"{CONFIGURE}\nsystemctl enable zookeeper; systemctl start zookeeper"))
        run(on(number, INSTALL))
    wait_for_service(*MACHINES)
    expect_login_required()
    run(on(1, "systemd-run -u writer -p StandardOutput=truncate:/root/acknowledged -p StandardError=journal "
              "/shared/clone/tests/Shipped/writer.py 10.0.0.1,10.0.0.2"))
    wait_for_writes()


def expect_login_required() -> None:
    result = attempt(on(3, "coordination ls /"))
    expect(result.returncode == ACCESS_DENIED, f"a client without a login got {result.returncode}:\n{result.stderr}")


def roll_back(number: int) -> None:
    run(on(number, ROLL_BACK))
    wait_for_service(*MACHINES)
    expect_program(number, "java")
    wait_for_writes()


def forget_the_flags() -> None:
    expect_failure(on(3, CHECK), LOST_FLAG)
    run(on(3, REPLACE))
    # By default, systemd rejects the sixth start within 10 s, even that of a rollback.
    wait_until("the silo has failed repeatedly", lambda: int(read_unit(3, "NRestarts")) > 5)
    expect(LOST_FLAG in run(on(3, "journalctl -n 40 -u zookeeper")), "the silo does not name the flag")
    roll_back(3)
    expect_login_required()


def replace_the_first_server() -> None:
    run(on(1, CHECK))
    run(on(1, REPLACE))
    wait_for_message(1, "the switch needs the folders of")
    expect_program(1, "coordination")
    wait_for_writes()


def replace_the_other_servers() -> None:
    run(on(2, "echo 4lw.commands.whitelist=srvr,mntr,diag,cons >>/etc/zookeeper/conf/zoo.cfg"))
    run(on(2, CHECK))
    run(on(2, REPLACE))
    for number in (1, 2):
        wait_for_message(number, "Started version")
    wait_for_writes()
    run(on(3, CHECK.replace(" env ", f" env JVMFLAGS='{FLAGS}' ")))
    run(on(3, REPLACE.replace("[Service]", f'[Service]\nEnvironment="JVMFLAGS={FLAGS}"')))
    wait_for_message(3, "Started version")
    wait_for_service(*MACHINES)
    expect_login_required()


def expect_return(number: int) -> None:
    wait_for_message(number, "Started version")
    wait_for_service(*MACHINES)
    wait_for_writes()


def interrupt_silos() -> None:
    run(on(1, "systemctl kill --kill-whom main --signal KILL zookeeper"))
    wait_until("systemd has restarted the silo", lambda: read_unit(1, "NRestarts") == "1")
    expect_return(1)
    run(machine("reboot", 2))
    run(machine("wait", 2))
    expect_return(2)


def check_the_result() -> None:
    acknowledged = set(read_acknowledged())
    for number in MACHINES:
        expect_program(number, "coordination")
        expect_equal(set(), acknowledged - set(run(tool(number, "ls /written")).split()))
    run(tool(2, "status"))
    run(tool(2, "sessions"))
    run(on(1, "systemctl stop writer"))
    run(on(1, "systemctl stop zookeeper"))
    expect_equal("success", read_unit(1, "Result"))


def main() -> None:
    try:
        start_zookeeper()
        forget_the_flags()
        replace_the_first_server()
        roll_back(1)
        replace_the_first_server()
        replace_the_other_servers()
        interrupt_silos()
        check_the_result()
    except Exception:
        for number in MACHINES:
            print(attempt(on(number, "journalctl -n 40 -u zookeeper -u writer")).stdout)
        raise
    finally:
        for number in MACHINES:
            attempt(on(number, UNINSTALL))


if __name__ == "__main__":
    main()
