#!/bin/sh
# Replaces this server's fixed address from docker-compose.ensemble.yml of 0.4.0 in the stored list, once the server is ready.
# The servers find each other without that, but `rebalance` and `status --all` dial the stored hosts. A silo never changes its
# stored address by itself, because it may be a copy. That cannot matter here: the inner network reaches no other ensemble.
set -u
id=$COORDINATION_SERVER_ID
released=172.29.81.1$id:2888
current=silo$id-inner:2888
max_attempts=720

case $COORDINATION_ENSEMBLE in
  *"$id=$current"*) ;;
  *) exit 0 ;;
esac
for _ in $(seq $max_attempts); do
  sleep 5
  sh /healthcheck.sh 2>/dev/null || continue
  stored=$(coordination get /zookeeper/config) || continue
  # The election port and the role stay.
  line=$(echo "$stored" | sed -n "s/^server\.$id=$released\(:[^;]*\).*/$id=$current\1/p")
  [ -n "$line" ] || exit 0
  coordination ensemble add "$line"
  # 5 is a missing permission, as with another superuser.
  case $? in
    0) exit 0 ;;
    5) break ;;
  esac
done
echo "coordination: if 'coordination ensemble status' shows $released, run 'coordination ensemble add $id=$current'" >&2
