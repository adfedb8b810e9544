# Simulates a machine for each hospital: a network namespace with its own loopback, address and host name, all on one
# switch. The namespaces are private to the caller, and are removed when standard input ends.
# Run: unshare --user --map-root-user --net --mount sh network-namespaces.sh <file with the names> <how many>
set -e
mount --bind "$1" /etc/hosts
ip link add switch type bridge
ip link set switch up
exec 3<&0
for n in $(seq "$2"); do
  unshare --net cat <&3 &
  machine=$!
  while [ "$(readlink /proc/$machine/ns/net)" = "$(readlink /proc/self/ns/net)" ]; do sleep 0.02; done
  ip link add "port$n" type veth peer name eth0 netns "$machine"
  ip link set "port$n" master switch up
  nsenter --target "$machine" --net sh -c "ip link set lo up; ip address add 10.77.0.$n/24 dev eth0; ip link set eth0 up"
  echo "$machine"
done
wait
